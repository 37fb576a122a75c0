using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Features.LoadedImages.Push;
using Peili.Oci;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class RunningLoadsTests
{
    private static readonly Digest s_first = Digest.Compute([1]);
    private static readonly ImageReference s_tag = ImageReference.ParseOrNull("local.peili.invalid/app:1")!;

    private readonly List<string> _lines = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Later_push_of_a_tag_ends_the_earlier_one()
    {
        await using var loads = new RunningLoads(_lines.Add, Token);
        var earlier = loads.RunAsync(s_tag, s_first, token => Task.Delay(Timeout.Infinite, token), Token);

        await loads.RunAsync(s_tag, Digest.Compute([2]), _ => Task.CompletedTask, Token);

        (await Should.ThrowAsync<LoadException>(earlier)).Message.ShouldContain("pushed again");
    }

    [Fact]
    public async Task Client_that_repeats_its_request_joins_the_load_of_a_tag()
    {
        await using var loads = new RunningLoads(_lines.Add, Token);
        var upload = new TaskCompletionSource();
        await Should.ThrowAsync<OperationCanceledException>(
            () => loads.RunAsync(s_tag, s_first, upload.Task.WaitAsync, new CancellationToken(canceled: true)));

        loads.Contains(s_tag).ShouldBeTrue();
        var repeated = loads.RunAsync(s_tag, s_first, _ => throw new InvalidOperationException("a second load"), Token);
        upload.SetResult();

        await repeated;
        loads.Contains(s_tag).ShouldBeFalse();
        _lines.ShouldHaveSingleItem().ShouldContain("the upload goes on");
    }

    [Fact]
    public async Task Part_of_an_index_is_not_loaded_when_its_client_has_left()
    {
        var upload = Task.CompletedTask;
        await using (var loads = new RunningLoads(_lines.Add, Token))
        {
            await Should.ThrowAsync<OperationCanceledException>(() => loads.RunAsync(
                s_tag.WithDigest(s_first),
                s_first,
                token => upload = Task.Delay(Timeout.Infinite, token),
                new CancellationToken(canceled: true)));
        }

        upload.IsCanceled.ShouldBeTrue();
        _lines.ShouldHaveSingleItem().ShouldContain("use kubectl peili load IMAGE");
    }
}
