using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Features.LoadedImages;

namespace Peili.Operator.Tests.Features.LoadedImages;

public sealed class LoadPlanTests
{
    private const string App = "local.peili.invalid/app:1";

    private static readonly LoadedImagesSpec s_limits =
        new() { Prefixes = ["local.peili.invalid", "docker.io", "corp.example/team"], MaxSize = "1k" };

    private static readonly RegistryMirror s_mirror = new() { Spec = new RegistryMirrorSpec { LoadedImages = s_limits } };

    [Theory]
    [InlineData("corp.example/team/app:1", null)]
    [InlineData("corp.example/team:1", null)]
    [InlineData("corp.example/team-b/app:1", LoadedImageReasons.NameNotAllowed)]
    [InlineData("local.peili.invalid.example/app:1", LoadedImageReasons.NameNotAllowed)]
    [InlineData("corp.example/team/renamed-agent:2", LoadedImageReasons.NameReserved)]
    [InlineData("docker.io/library/sandbox:other", LoadedImageReasons.NameReserved)]
    [InlineData("corp.example/team/peili-operator:9", LoadedImageReasons.NameReserved)]
    [InlineData("install.peili.invalid/anything:1", LoadedImageReasons.NameReserved)]
    [InlineData("peili.invalid/pinned:1", LoadedImageReasons.NameReserved)]
    [InlineData("corp.example/team/App:1", LoadedImageReasons.InvalidImage)]
    public void Only_allowed_names_reach_agents(string name, string? refusal)
    {
        var node = NodeOf("a");

        var plan = Plan([Image(name, content: 1, upload: 2)], [node]);

        (plan.Images[0].UploadRefusal?.Reason).ShouldBe(refusal);
        EntriesFor(plan, node).Length.ShouldBe(refusal is null ? 2 : 0);
    }

    [Theory]
    [InlineData("ContentPathNotMounted", false)]
    [InlineData("ConfigPathUnset", true)]
    public void A_node_can_store_images_unless_its_agent_cannot_see_the_content_store(string finding, bool canStore)
    {
        var reply = new StatusReply { Check = new() { Findings = { new CheckFinding { Reason = finding, Severity = "Error" } } } };

        LoadNode.CanStore(reply).ShouldBe(canStore);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Entry_of_a_copy_shows_that_a_drain_waits_for_it(bool isCordoned)
    {
        var holder = NodeOf("a", CopyState.Held);
        holder = holder with { Node = holder.Node with { Spec = new NodeSpec { Unschedulable = isCordoned } } };
        var target = NodeOf("b");

        EntriesFor(Plan([Image(App, 1)], [holder, target]), target).ShouldHaveSingleItem().DrainWaits.ShouldBe(isCordoned);
    }

    [Fact]
    public void Second_object_for_a_name_is_ignored()
    {
        var plan = Plan([Image(App, 1) with { Metadata = new ObjectMeta { Name = "other" } }], [NodeOf("a")]);

        EntriesFor(plan, NodeOf("a")).ShouldBeEmpty();
    }

    [Fact]
    public void Name_that_is_no_longer_allowed_keeps_its_copies_but_does_not_resolve()
    {
        LoadNode[] nodes = [NodeOf("a", CopyState.Held), NodeOf("b")];

        var plan = Plan([Image("gone.example/app:1", 1)], nodes);

        EntriesFor(plan, nodes[0]).ShouldHaveSingleItem()
            .ShouldSatisfyAllConditions(entry => entry.Keep.ShouldBeTrue(), entry => entry.Resolves.ShouldBeFalse());
        EntriesFor(plan, nodes[1]).ShouldBeEmpty();
    }

    [Fact]
    public void Budget_counts_a_digest_once_and_not_the_content_that_an_upload_replaces()
    {
        LoadedImage[] images = [Image(App, 1), Image($"{App}b", 1), Image($"{App}c", content: 2, upload: 3)];

        Plan(images, [NodeOf("a")]).Images.ShouldAllBe(image => image.Refusal == null && image.UploadRefusal == null);
        Plan([Image(App, 1), Image($"{App}b", 2), Image($"{App}c", null, upload: 3)], [NodeOf("a")]).Images
            .Select(image => image.UploadRefusal?.Reason).OfType<string>().ShouldBe([LoadedImageReasons.OverBudget]);
    }

    [Theory]
    [InlineData(App)]
    [InlineData($"{App}b")]
    public void Loaded_index_is_refused_with_other_platforms_but_takes_further_entries(string name)
    {
        var upload = Image(name, content: name == App ? 1 : null, upload: 1);
        var further = upload.Spec.Upload! with { Content = ContentOf(1) with { Manifests = [DigestOf(2)] } };
        var other = further with { Content = further.Content with { Platforms = ["linux/amd64", "linux/arm64"] } };
        LoadedImage[] stored = name == App ? [] : [Image(App, 1)];

        Plan([.. stored, upload], [NodeOf("a")]).Images.ShouldAllBe(image => image.UploadRefusal == null);
        Plan([.. stored, upload with { Spec = upload.Spec with { Upload = further } }], [NodeOf("a")]).Images
            .ShouldAllBe(image => image.UploadRefusal == null);
        Plan([.. stored, upload with { Spec = upload.Spec with { Upload = other } }], [NodeOf("a")]).Images
            .Select(image => image.UploadRefusal?.Reason).OfType<string>().ShouldBe([LoadedImageReasons.OtherPlatforms]);
    }

    [Fact]
    public void Budget_counts_a_blob_of_several_images_once()
    {
        LoadedImage[] stored = [.. Enumerable.Range(1, 7).Select(number => WithBase(Image($"{App}{number}", number)))];

        Plan(stored, [NodeOf("a")]).Images.ShouldAllBe(image => image.Refusal == null);
        Plan([.. stored, WithBase(Image(App, null, upload: 8))], [NodeOf("a")]).Images[^1].UploadRefusal.ShouldNotBeNull()
            .Message.ShouldContain("need 1100 bytes");

        // 300 of 400 bytes are shared.
        static LoadedImage WithBase(LoadedImage image) =>
            With(image, content => content with { Blobs = [new LoadedBlob { Digest = DigestOf(100), Size = 300 }] });
    }

    [Fact]
    public void Name_by_digest_reaches_agents_as_a_tag_and_takes_no_other_content()
    {
        var name = $"docker.io/team/app@{DigestOf(1)}";
        var node = NodeOf("a");

        var plan = Plan([Image(name, content: 1, upload: 2)], [node]);

        var entry = EntriesFor(plan, node).ShouldHaveSingleItem();
        entry.Name.ShouldBe($"docker.io/team/app:peili-{1:x64}");
        (entry.ByDigest && entry.Resolves && entry.Keep).ShouldBeTrue();
        plan.Images[0].UploadRefusal.ShouldNotBeNull().Message.ShouldContain("must be the digest in spec.image");
        Plan([Image(name, content: 2)], [node]).Images[0].Refusal.ShouldNotBeNull().Reason.ShouldBe(LoadedImageReasons.InvalidImage);
    }

    [Theory]
    [InlineData("linux/amd64", true)]
    [InlineData("linux/amd64/v1", true)]
    [InlineData("linux/x86_64", true)]
    [InlineData("linux/amd64/v3", false)]
    [InlineData("amd64", false)]
    public void Node_takes_only_the_variant_that_containerd_pulls(string platform, bool isTaken)
    {
        var image = With(Image(App, content: 1, upload: 2), content => content with { Platforms = [platform] });

        var planned = Plan([image], [NodeOf("a")]).Images[0];

        planned.Keepers.Count.ShouldBe(isTaken ? 1 : 0);
        (planned.UploadRefusal?.Reason).ShouldBe(isTaken ? null : LoadedImageReasons.NoSuitableNode);
    }

    [Fact]
    public void Upload_stays_on_its_node_before_the_status_shows_it()
    {
        var image = Image(App, null, upload: 1);
        image = image with { Metadata = image.Metadata with { Generation = 1 } };
        LoadNode[] nodes = [NodeOf("a"), NodeOf("b")];
        foreach (var node in nodes)
        {
            Plan([image], nodes, Plan([image], [node])).Images[0].UploadNode.ShouldBe(node);
        }
    }

    [Fact]
    public void Node_of_an_upload_keeps_the_only_copy_before_it_reports_it()
    {
        LoadNode[] nodes = [.. Enumerable.Range(0, 10).Select(number => NodeOf($"n{number}"))];
        foreach (var node in nodes)
        {
            var first = Plan([Image(App, 1) with { Status = new LoadedImageStatus { UploadNode = node.Name } }], nodes);

            Keepers(first).ShouldContain(node.Name);
            Keepers(Plan([Image(App, 1)], nodes, first)).ShouldBe(Keepers(first));
        }
    }

    [Fact]
    public void New_version_goes_to_the_nodes_of_the_last_one()
    {
        LoadNode[] nodes = [.. Enumerable.Range(0, 10).Select(number => NodeOf($"n{number}"))];
        foreach (var node in nodes.Skip(1))
        {
            var status = new LoadedImageStatus { UploadNode = "n0", Nodes = ["n0", node.Name] };

            Keepers(Plan([Image(App, 2) with { Status = status }], nodes)).ShouldBe(status.Nodes);
        }
    }

    [Fact]
    public void Silent_holder_is_replaced_after_a_grace_period()
    {
        var restarting = NodeOf("b", CopyState.Held) with { Silence = TimeSpan.FromSeconds(5) };
        var lost = restarting with { Silence = TimeSpan.FromMinutes(1) };

        Keepers(NodeOf("a", CopyState.Held), restarting, NodeOf("c")).ShouldBe(["a", "b"]);
        Keepers(NodeOf("a", CopyState.Held), lost, NodeOf("c")).ShouldBe(["a", "b", "c"]);
    }

    [Fact]
    public void Cordoned_holder_keeps_its_copy_until_another_node_has_one()
    {
        var cordoned = NodeOf("b", CopyState.Held);
        cordoned = cordoned with { Node = cordoned.Node with { Spec = new NodeSpec { Unschedulable = true } } };

        Keepers(NodeOf("a", CopyState.Held), cordoned).ShouldBe(["a", "b"]);
        Keepers(NodeOf("a", CopyState.Held), cordoned, NodeOf("c", CopyState.Copying)).ShouldBe(["a", "b", "c"]);
        Keepers(NodeOf("a", CopyState.Held), cordoned, NodeOf("c", CopyState.Held)).ShouldBe(["a", "c"]);
    }

    [Fact]
    public void Holder_that_leaves_all_pools_keeps_its_copy_until_another_node_has_one()
    {
        var leaving = NodeOf("b", CopyState.Held) with { LeavesPools = true };

        Keepers(NodeOf("a", CopyState.Held), leaving, NodeOf("c")).ShouldBe(["a", "b", "c"]);
        Keepers(NodeOf("a", CopyState.Held), leaving, NodeOf("c", CopyState.Held)).ShouldBe(["a", "c"]);
    }

    [Fact]
    public void Failed_copy_goes_to_another_node_of_the_platform()
    {
        var foreign = NodeOf("c");
        var arm64 = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = "arm64" } };
        foreign = foreign with { Node = foreign.Node with { Status = arm64 } };
        LoadNode[] nodes = [NodeOf("a", CopyState.Held), NodeOf("b", CopyState.Failed), foreign];

        Keepers([.. nodes, NodeOf("d")]).ShouldBe(["a", "b", "d"]);
        Ready(nodes).ShouldBe(LoadedImageReasons.CopyFailed);
    }

    [Fact]
    public void Lost_image_is_reported_and_not_spread()
    {
        LoadNode[] nodes = [NodeOf("a", CopyState.NoSource), NodeOf("b", CopyState.NoSource), NodeOf("c")];

        Keepers(nodes).ShouldBe(["a", "b"]);
        Ready(nodes).ShouldBe(LoadedImageReasons.NoCopy);
    }

    [Theory]
    [InlineData(CopyState.Held, "False", LoadedImageReasons.Stored)]
    [InlineData(CopyState.Copying, "Unknown", LoadedImageReasons.Copying)]
    [InlineData(CopyState.NoSource, "True", LoadedImageReasons.CopyStalled)]
    [InlineData(CopyState.Failed, "True", LoadedImageReasons.CopyFailed)]
    public void Degraded_follows_the_second_copy(CopyState second, string status, string reason)
    {
        var degraded = Degraded([NodeOf("a", CopyState.Held), NodeOf("b", second)]);

        degraded.Status.ShouldBe(status);
        degraded.Reason.ShouldBe(reason);
        degraded.Message.Contains(LoadedImageStatus.RemedySeparator, StringComparison.Ordinal).ShouldBe(status == "True");
    }

    [Fact]
    public void Missing_and_unpinned_copies_are_degraded()
    {
        var holder = NodeOf("a", CopyState.Held);
        var cordoned = NodeOf("b") with { Node = NodeOf("b").Node with { Spec = new NodeSpec { Unschedulable = true } } };
        var old = NodeOf("b", CopyState.Held);
        old.Status.CannotPin = true;

        Degraded([holder]).Reason.ShouldBe(LoadedImageReasons.SingleNode);
        Degraded([holder, cordoned]).Message.ShouldMatch("^1 of 2 copies.*uncordon");
        Degraded([holder, old]).Reason.ShouldBe(LoadedImageReasons.NotPinned);
    }

    [Fact]
    public void Node_that_cannot_pull_the_name_is_named_if_its_pool_is_to_resolve_the_name()
    {
        var inspecting = new AgentReport { Reply = new StatusReply { Loading = null } };

        Describe(inspecting, s_limits).ShouldMatch(@"on c \(its agent still runs in Inspect mode\).*Wait for the rollout");
        Describe(null, s_limits).ShouldContain("on c (its agent does not respond)");
        Describe(ReportOf(NodeOf("c"), "Pending"), s_limits).ShouldContain("on c (it does not mirror)");
        Describe(inspecting, new LoadedImagesSpec { Prefixes = ["other.invalid"] }).ShouldContain("on c (its agent still runs");
        DegradedWithThirdNode(new() { Registries = ["docker.io"], LoadedImages = new() { Prefixes = [] } }, inspecting).Message
            .ShouldBe("2 of 2 copies");

        static string Describe(AgentReport? report, LoadedImagesSpec limits) =>
            DegradedWithThirdNode(new RegistryMirrorSpec { LoadedImages = limits }, report).Message;
    }

    [Theory]
    [InlineData("joining", 4, false)]
    [InlineData("joining", 5, true)]
    [InlineData("silent", 4, false)]
    [InlineData("silent", 5, true)]
    [InlineData("Pending", 4, false)]
    [InlineData("Pending", 5, true)]
    [InlineData("Failed", 0, true)]
    public void Node_that_starts_degrades_no_stored_image_for_five_minutes(string state, int minutes, bool isDegraded)
    {
        var start = DateTimeOffset.UnixEpoch;
        var report = state switch
        {
            "joining" => new AgentReport { UnreachableSince = start },
            "silent" => ReportOf(NodeOf("c")) with { UnreachableSince = start },
            _ => ReportOf(NodeOf("c"), state),
        };
        var pool = new MirrorNodes(new RegistryMirror());
        pool.Add(NodeOf("c").Node, report, start.AddMinutes(minutes));
        var planned = Plan([Image(App, 1)], [NodeOf("a", CopyState.Held), NodeOf("b", CopyState.Held)]).Images[0];
        var stored = LoadStatusReport.Of(planned, null, [], null, start);

        var later = LoadStatusReport.Of(planned, null, [pool], stored, start).Find(LoadedImageStatus.Degraded)!;
        var ofNewLoad = LoadStatusReport.Of(planned, null, [pool], null, start);

        later.Status.ShouldBe($"{isDegraded}");
        pool.RemainingGrace.ShouldBe(isDegraded ? null : TimeSpan.FromMinutes(1));
        LoadStatusReport.Of(planned, null, [pool], ofNewLoad, start).Find(LoadedImageStatus.Degraded)!.Message
            .ShouldContain(isDegraded ? "Repair the node" : "Wait for its agent");
    }

    [Fact]
    public void Name_that_a_RegistryMirror_does_not_mirror_is_degraded()
    {
        var report = ReportOf(NodeOf("c"));

        DegradedWithThirdNode(new() { Registries = ["docker.io"] }, report).Message.ShouldContain("Add local.peili.invalid to");
        DegradedWithThirdNode(new() { Filters = [":1$"] }, report).Reason.ShouldBe(LoadedImageReasons.NameExcluded);
        DegradedWithThirdNode(new() { Filters = ["@sha256"] }, report).Reason.ShouldBe(LoadedImageReasons.NameExcluded);
        DegradedWithThirdNode(new() { Filters = [":2$", "("] }, report).Status.ShouldBe("False");
    }

    private static Condition DegradedWithThirdNode(RegistryMirrorSpec spec, AgentReport? report)
    {
        var pool = new MirrorNodes(new RegistryMirror { Metadata = new ObjectMeta { Name = "pool" }, Spec = spec });
        pool.Add(NodeOf("c").Node, report, DateTimeOffset.UnixEpoch);
        return Degraded([NodeOf("a", CopyState.Held), NodeOf("b", CopyState.Held)], pool);
    }

    private static Condition Degraded(LoadNode[] nodes, params MirrorNodes[] others)
    {
        var mirror = new MirrorNodes(new RegistryMirror());
        foreach (var node in nodes)
        {
            mirror.Add(node.Node, ReportOf(node), DateTimeOffset.UnixEpoch);
        }

        var planned = Plan([Image(App, 1)], nodes).Images[0];
        var status = LoadStatusReport.Of(planned, null, [mirror, .. others], null, DateTimeOffset.UnixEpoch);
        return status.Find(LoadedImageStatus.Degraded).ShouldNotBeNull();
    }

    private static AgentReport ReportOf(LoadNode node, string hosts = "Mirrored") =>
        new() { Reply = new StatusReply { Loading = node.Status, Registries = { new AgentApi.RegistryState { State = hosts } } } };

    private static string Ready(LoadNode[] nodes) =>
        LoadStatusReport.Of(Plan([Image(App, 1)], nodes).Images[0], null, [], null, DateTimeOffset.UnixEpoch).Conditions[0].Reason;

    private static LoadEntry[] EntriesFor(LoadPlan plan, LoadNode node) => [.. plan.ListFor(node).ToRequest().Images];

    private static string[] Keepers(params LoadNode[] nodes) => Keepers(Plan([Image(App, 1)], nodes));

    private static string[] Keepers(LoadPlan plan) => [.. plan.Images[0].Keepers.Select(node => node.Name).Order(StringComparer.Ordinal)];

    private static LoadPlan Plan(LoadedImage[] images, LoadNode[] nodes, LoadPlan? last = null) =>
        new(images, nodes, new LoadAdmission([s_mirror], ["corp.example/team/renamed-agent:1", $"sandbox@{DigestOf(9)}"]), last);

    private static string DigestOf(int number) => $"sha256:{number:x64}";

    private static LoadedContent ContentOf(int number) =>
        new() { Digest = DigestOf(number), MediaType = "manifest", TargetSize = 1, Size = 400, Platforms = ["linux/amd64"] };

    private static LoadedImage Image(string name, int? content, int? upload = null) => LoadedImage.Of(name) with
    {
        Spec = new LoadedImageSpec
        {
            Image = name,
            Content = content is null ? null : ContentOf(content.Value),
            Upload = upload is null ? null : new LoadedUpload { Content = ContentOf(upload.Value), TokenDigest = DigestOf(0) },
        },
    };

    private static LoadedImage With(LoadedImage image, Func<LoadedContent, LoadedContent> change) => image with
    {
        Spec = image.Spec with
        {
            Content = image.Spec.Content is { } content ? change(content) : null,
            Upload = image.Spec.Upload is { } upload ? upload with { Content = change(upload.Content) } : null,
        },
    };

    private static LoadNode NodeOf(string name, CopyState? copy = null)
    {
        var status = new LoadingStatus();
        if (copy is { } state)
        {
            status.Copies.Add(new LoadedCopy { Digest = DigestOf(1), State = state });
        }

        return new LoadNode(new Node { Metadata = new ObjectMeta { Name = name } }, s_mirror.Spec, status);
    }
}
