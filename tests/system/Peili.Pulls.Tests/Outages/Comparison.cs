using System.Collections.Concurrent;
using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>Sets up a situation at a new registry, pulls by CRI with and without an agent, and judges the result.</summary>
internal sealed class Comparison
{
    /// <summary>Most of them wait for a timeout, or for their turn to pull.</summary>
    private const int SituationsAtOnce = 40;

    /// <summary>kubelet's first backoff, and the time in which a registry decides again after an outage.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(10);

    /// <summary>Limits the pulls that use the processor, so that a healthy registry never looks silent.</summary>
    private static readonly SemaphoreSlim s_turns = new(4);

    private readonly OutageCluster _nodes;
    private readonly Situation _situation;
    private readonly Outcome _expected;
    private readonly FakeRegistry _registry;
    private readonly FakeRegistry? _mirror;
    private readonly FakeRegistry? _deadHost;
    private readonly ClusterNode _holder;
    private readonly ClusterNode _node;
    private readonly ClusterNode _control;

    private Comparison(OutageCluster nodes, Situation situation, int index)
    {
        _nodes = nodes;
        _situation = situation;
        _expected = Expectation.Of(situation, nodes.Policy!.Value);
        (_holder, _node, _control) = (nodes.Holders[index % 2], nodes.WithAgent(situation.Release), nodes.Control(situation.Release));
        _registry = nodes.Internet.Add(situation.Behavior);
        var login = situation.Mirror == Mirror.Refusing ? Authentication.Basic : Authentication.None;
        var mirror = new Behavior { Route = situation.Behavior.Route, Authentication = login };
        _mirror = situation.Mirror == Mirror.None ? null : nodes.Internet.Add(mirror);
        if (situation.LastHostFailure is { } failure)
        {
            _deadHost = nodes.Internet.Add(new Behavior());
            _deadHost.Fault = new Fault(Step.Registry, failure);
        }
    }

    private static TimeSpan Patience => OutageCluster.Patience;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private bool IsSlow => _situation.AnswersSlowly
        || _situation.Behavior is { DelayMilliseconds: > 0 } or { Route: Route.DeadIPv6 or Route.NoClusterDns };

    /// <summary>Returns the ID that the CRI reports for an image.</summary>
    public static string IdOf(BuiltImage image) => image.Platforms.Single(built => built.Platform == ImageRecipe.OwnPlatform).Config.Digest;

    /// <summary>Compares many situations at once, and fails with all violations.</summary>
    public static async Task RunAllAsync(OutageCluster nodes, IReadOnlyList<Situation> situations)
    {
        var violations = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(
            situations.Index(),
            new ParallelOptions { MaxDegreeOfParallelism = SituationsAtOnce, CancellationToken = Cancelled },
            async (next, _) =>
            {
                if (await new Comparison(nodes, next.Item, next.Index).RunAsync() is { } violation)
                {
                    violations.Enqueue(violation);
                    TestContext.Current.SendDiagnosticMessage($"violation {violations.Count} {next.Item.Origin}");
                }
            });
        var outcomes = string.Join(" ", situations.CountBy(situation => Expectation.Of(situation, nodes.Policy!.Value)));
        TestContext.Current.SendDiagnosticMessage($"{situations.Count} situations {outcomes}: {violations.Count} violations");
        Assert.True(violations.IsEmpty, $"{violations.Count} of {situations.Count} situations:\n\n{string.Join("\n\n", violations)}");
    }

    /// <summary>Runs work in its turn. Work that mostly waits passes the turn on early.</summary>
    private static async Task<T> InTurnAsync<T>(Func<Task<T>> work, bool mostlyWaits)
    {
        await s_turns.WaitAsync(Cancelled);
        var running = work();
        await Task.WhenAny(running, Task.Delay(mostlyWaits ? 300 : 3000, Cancelled));
        s_turns.Release();
        return await running;
    }

    private static bool IsLoginOfAgent(SeenRequest request) => !request.IsFromContainerd
        && (request.Method == "POST" || request.Headers.GetValueOrDefault("Authorization", "Bearer anonymous") != "Bearer anonymous");

    private async Task<string?> RunAsync()
    {
        string? violation;
        try
        {
            violation = await CompareAsync(await SetUpAsync());
        }
        catch (Exception exception) when (exception is ShouldAssertException or TimeoutException or HttpRequestException)
        {
            violation = $"set-up failed: {exception.Message}\n  {OutageCluster.Describe(_holder, _registry)}";
        }

        // Agents probe a failed registry until it recovers.
        _registry.Fault = null;
        _mirror?.Fault = null;
        foreach (var node in new[] { _holder, _node, _control })
        {
            OutageCluster.RemoveHosts(node, _registry);
        }

        return violation is null ? null
            : $"VIOLATION {violation}\n  {_situation}\n  {OutageCluster.Describe(_node, _registry)}"
            + (_mirror is null ? "" : $"\n  {OutageCluster.Describe(_node, _mirror)}");
    }

    /// <summary>Returns the image as it was before the change.</summary>
    private async Task<PushedImage> SetUpAsync()
    {
        var repository = _situation.Access == Access.Public ? "team/app" : $"{FakeRegistry.PrivatePrefix}app";
        var image = _registry.Push(repository, await _nodes.BuildAsync(_situation.HasIndex));
        await Task.WhenAll(WriteHostsAsync(_holder, null), WriteHostsAsync(_node, _mirror), WriteHostsAsync(_control, _mirror));
        if (_situation.IsHeld)
        {
            await HoldAsync(image);
            await WaitForGrantAsync(image, _situation.Access == Access.Public ? "Everybody" : "Credentials");
            await WaitForRecordOfHostAsync(repository);
        }

        _registry.IsOwnerRevoked = _situation.Access == Access.PrivateWithRevokedSecret;
        if (_registry.IsOwnerRevoked && _situation.IsHeld)
        {
            var pull = await InTurnAsync(() => _holder.Containerd.PullAsync(image.ByTag, FakeRegistry.Owner, Patience, Cancelled), IsSlow);
            pull.Succeeded.ShouldBeFalse("the holder's pull with the revoked password");
            await WaitForGrantAsync(image, "None");
        }

        var moved = _situation.Change == Change.TagMoved ? await _nodes.BuildAsync(_situation.HasIndex) : null;
        if (_situation.Access == Access.Public && _situation.Mirror == Mirror.Stale)
        {
            _mirror!.Push(repository, image.Image);
        }
        else if (_situation is { Access: Access.Public, Mirror: Mirror.Current, Change: Change.None or Change.TagMoved })
        {
            _mirror!.Push(repository, image.Image);
            _mirror.Push(repository, moved ?? image.Image);
        }

        _mirror?.Fault = _situation.MirrorFailure is { } failure ? new Fault(Step.Registry, failure) : null;
        await PlayHistoryAsync();
        _registry.Push(repository, moved ?? image.Image);
        if (_situation.Change == Change.Deleted)
        {
            _registry.Delete(repository);
        }
        else if (_situation.Change == Change.Blocked)
        {
            _registry.Block(repository);
        }

        _registry.ManifestDelay = _situation.AnswersSlowly ? OutageCluster.SilenceTimeout * 1.2 : TimeSpan.Zero;
        _registry.Fault = _situation.Fault;
        return image;
    }

    private Task WaitForGrantAsync(PushedImage image, string grant) => OutageCluster.WaitForGrantAsync(_holder, image, grant);

    /// <summary>Among several hosts, the holder's record decides which one has ever worked.</summary>
    private Task WaitForRecordOfHostAsync(string repository) => _mirror is null && _deadHost is null
        ? Task.CompletedTask
        : OutageCluster.EventuallyRecordedAsync(
            () => Task.FromResult(
                OutageCluster.ReadGrants(_holder, _registry, repository)?.Contains(_registry.Url, StringComparison.Ordinal) == true),
            () => $"{_holder.Name} records that {_registry.Url} has served {repository}");

    private async Task PlayHistoryAsync()
    {
        if (_situation.History == History.None)
        {
            return;
        }

        var other = _registry.Push("team/other", await _nodes.BuildAsync());
        await HoldAsync(other);
        if (_situation.History == History.PulledDuringFault)
        {
            _registry.Fault = _situation.Fault;
            await InTurnAsync(() => _node.Containerd.PullAsync(other.ByTag, TimeSpan.FromSeconds(6), Cancelled), mostlyWaits: true);
            return;
        }

        _registry.Fault = _situation.History == History.Recovered ? new Fault(Step.Registry, Failure.Status503) : null;
        var pull = await InTurnAsync(() => _node.Containerd.PullAsync(other.ByTag, OutageCluster.Patience, Cancelled), IsSlow);
        if (_situation.History == History.PulledBefore)
        {
            pull.Error.ShouldBeNull("the earlier pull from the healthy registry");
            return;
        }

        _registry.Fault = null;
        await Task.Delay(Backoff, Cancelled);
    }

    private Task<bool> HoldAsync(PushedImage image) => InTurnAsync(
        async () =>
        {
            await OutageCluster.HoldAsync(_holder, image, _node);
            return true;
        },
        IsSlow);

    private Task WriteHostsAsync(ClusterNode node, FakeRegistry? mirror)
    {
        var transport = _situation.Behavior.Transport;
        var authority = transport == Transport.OwnCa ? $"ca = \"{_nodes.Internet.OwnCaFile}\"\n" : "";
        var host = mirror is null ? "[host]\n" : $"[host.\"{mirror.Url}\"]\n  capabilities = [\"pull\", \"resolve\"]\n";
        if (_deadHost is not null)
        {
            var registry = $"[host.\"{_registry.Url}\"]\n{authority}";
            return OutageCluster.WriteHostsAsync(
                node, _registry, $"server = \"{_deadHost.Url}\"\n\n{(mirror is null ? "" : host)}{registry}");
        }

        return transport == Transport.PublicCa && mirror is null
            ? Task.CompletedTask
            : OutageCluster.WriteHostsAsync(node, _registry, $"server = \"{_registry.Url}\"\n{authority}\n{host}");
    }

    private async Task<string?> CompareAsync(PushedImage image)
    {
        var reference = _situation.ByDigest ? image.ByDigest : image.ByTag;
        var controlSucceeds = Expectation.ControlSucceeds(_situation);
        var mustSucceed = _expected is Outcome.SameAsControl or Outcome.HeldImage;

        // containerd waits 30 s or for ever for a silent host. A pull that is expected to fail gets longer than the agent's 8 s.
        var pulls = await Task.WhenAll(
            PullAsync(_node, reference, mustSucceed ? null : TimeSpan.FromSeconds(11)),
            PullAsync(_control, reference, controlSucceeds ? null : TimeSpan.FromSeconds(2)));
        var (pull, control) = (pulls[0], pulls[1]);
        if (control.Succeeded != controlSucceeds)
        {
            return $"the test predicted the control wrongly: {control.Error ?? "it succeeded"}";
        }

        var wanted = _expected == Outcome.SameAsControl ? control.ImageId : IdOf(image.Image);
        var wrong = !pull.Succeeded ? (mustSucceed ? $"the pull failed: {pull.Error}" : null)
            : _expected == Outcome.Failure ? "the pull succeeded"
            : pull.ImageId != wanted ? $"the pull yielded {(pull.ImageId == IdOf(image.Image) ? "the old" : "another")} image"
            : _expected == Outcome.SameAsControl ? await CompareDigestsAsync(reference)
            : null;
        return wrong is null
            ? await CheckRequestsAsync()
            : $"expected {_expected}, but after {pull.Elapsed.TotalSeconds:0.0} s {wrong}\n  control: {control.Error ?? "succeeded"}";
    }

    private Task<PullResult> PullAsync(ClusterNode node, string reference, TimeSpan? timeoutIfSilent)
    {
        var credentials = _situation.Access switch
        {
            Access.PrivateWithSecret or Access.PrivateWithRevokedSecret => FakeRegistry.Owner,
            Access.PrivateWithOtherAccount => FakeRegistry.Stranger,
            Access.PrivateWithWrongSecret => new NetworkCredential(FakeRegistry.Owner.UserName, "wrong"),
            _ => null,
        };
        var isSilent = _situation.Fault is { IsSilent: true };
        var timeout = (isSilent ? timeoutIfSilent : null) ?? OutageCluster.Patience;
        return InTurnAsync(() => node.Containerd.PullAsync(reference, credentials, timeout, Cancelled), isSilent || IsSlow);
    }

    private async Task<string?> CompareDigestsAsync(string reference)
    {
        var with = (await _node.Containerd.ReadImageStatusAsync(reference, Cancelled)).ShouldNotBeNull().Digests;
        var without = (await _control.Containerd.ReadImageStatusAsync(reference, Cancelled)).ShouldNotBeNull().Digests;
        return with.SequenceEqual(without) ? null : $"the digest is {string.Join(' ', with)} instead of {string.Join(' ', without)}";
    }

    /// <summary>Checks the rules that hold for the requests of every pull.</summary>
    private async Task<string?> CheckRequestsAsync()
    {
        var secret = (await File.ReadAllTextAsync(Path.Combine(_node.Agent.StatePath, "registry.secret"), Cancelled)).Trim();
        SeenRequest[] all = [.. _registry.Requests, .. _mirror?.Requests ?? []];
        if (all.FirstOrDefault(seen => seen.Headers.Values.Any(value => value.Contains(secret, StringComparison.Ordinal))) is { } leak)
        {
            return $"the registry secret was in {leak}";
        }

        // Only a token for anonymous clients may travel in the clear.
        if (_situation.Behavior.Transport == Transport.PlainHttp && _registry.Requests.FirstOrDefault(IsLoginOfAgent) is { } login)
        {
            return $"the agent logged in without TLS: {login}";
        }

        if (_situation is not { Fault: null, Mirror: Mirror.None, History: History.None } || _expected != Outcome.SameAsControl)
        {
            return null;
        }

        // With a holder, only a registry whose HEAD is incomplete needs a GET.
        var most = !_situation.IsHeld || _situation is { Change: Change.TagMoved, ByDigest: false } ? CountManifestDownloads(_control)
            : _situation.Behavior.Head == HeadAnswer.Complete ? 0
            : 1;

        // So does its grant.
        most += _situation.Behavior.Head is HeadAnswer.NoLength or HeadAnswer.NotAllowed ? 1 : 0;
        var downloads = CountManifestDownloads(_node);
        return downloads > most ? $"a healthy pull cost {downloads} GETs of manifests, and {most} are enough" : null;
    }

    private int CountManifestDownloads(ClusterNode node) => _registry.Requests.Count(request =>
        request is { IsForManifest: true, Method: "GET", Status: 200 } && request.Client.Equals(node.Machine.Address));
}
