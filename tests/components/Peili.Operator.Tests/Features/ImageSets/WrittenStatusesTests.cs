using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.ImageSets;

namespace Peili.Operator.Tests.Features.ImageSets;

public sealed class WrittenStatusesTests
{
    private readonly WrittenStatuses _written = new();

    [Fact]
    public void The_last_write_counts_until_the_informer_delivers_it()
    {
        _written.Add(Cached(0), StatusOf(1), "1");
        _written.Add(Cached(0), StatusOf(2), "2");

        Deliver(0, 1, 2, 3).ShouldBe([2, 2, 2, 3]);
    }

    [Fact]
    public void A_later_change_by_somebody_else_counts_even_if_the_write_was_never_seen()
    {
        _written.Add(Cached(0), StatusOf(9), "9");

        Deliver(8, 10).ShouldBe([9, 10]);
    }

    [Fact]
    public void A_new_set_of_the_same_name_does_not_inherit_a_status()
    {
        _written.Add(Cached(0, uid: "deleted"), StatusOf(1), "1");

        Deliver(0).ShouldBe([0]);
    }

    private static ImageSetStatus StatusOf(int images) => new() { ImageCount = images };

    private static ImageSet Cached(int version, string uid = "uid") =>
        new() { Metadata = new ObjectMeta { Name = "test", Uid = uid, ResourceVersion = $"{version}" }, Status = StatusOf(version) };

    private int[] Deliver(params int[] versions) => [.. versions.Select(version => _written.Complete(Cached(version)).Status!.ImageCount)];
}
