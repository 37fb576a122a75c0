using Peili.AgentApi.Reports.Coverage;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Status.Overview;
using Peili.Oci;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Predicts whether a new node like those of a group would get its agent and its node-critical pods in an outage.</summary>
/// <param name="group">Nodes that mirror.</param>
/// <param name="mirror">Their RegistryMirror.</param>
/// <param name="agentImages">The images of a new agent pod, as admission leaves them.</param>
/// <param name="needsSandbox">False if new nodes come with the sandbox image.</param>
internal sealed class NewNodePlan(NodeGroup group, RegistryMirror mirror, IReadOnlyList<ImageUse> agentImages, bool needsSandbox)
{
    private const string IncludeSandbox =
        "Include the sandbox (pause) image in the machine image of new nodes, and then add --skip-sandbox.";

    private const string Setup = "Set spec.bootstrap.address, and add the script of kubectl peili bootstrap to the nodes' user data. "
        + "If new nodes come with the sandbox image, spec.agent.imageDelivery: OnPullFailure is enough.";

    private readonly (RegistryMirrorSpec Spec, string AgentImage) _resolved =
        BootstrapImages.Resolve(mirror.Spec, mirror.Status?.AgentImage ?? "", mirror.Status?.Bootstrap);

    public AgentSet AgentSet => group.AgentSet!;

    /// <summary>All nodes that remain.</summary>
    public IReadOnlyList<Node> Nodes { get; init; } = [];

    /// <summary>The pods of all agents.</summary>
    public IReadOnlyList<Pod> Agents { get; init; } = [];

    public required NewNodeDaemonSets DaemonSets { get; init; }

    public bool IsOperatorDown { get; init; }

    /// <summary>Null unless the operator would have to start again.</summary>
    public DisplacedOperator? DisplacedOperator { get; init; }

    private string AgentImage => mirror.Status?.AgentImage ?? "";

    /// <summary>True if the operator copies the agent's image to new nodes.</summary>
    private bool IsDelivered => IsOwn ? !HasBootstrap : mirror.Spec.Agent.ImageDelivery == ImageDeliveryMode.OnPullFailure;

    private bool IsOwn => OwnImages.IsOwn(AgentImage);

    /// <summary>Admission may rename an image of a registry. The operator copies the one that the pod names.</summary>
    private string AdmittedImage => agentImages.FirstOrDefault(use => use.Container == "agent")?.Image ?? AgentImage;

    private ImageQuestion DeliveryQuestion => new(group.Architecture, IsOwn ? AgentImage : AdmittedImage);

    private bool HasBootstrap => mirror.Spec.Bootstrap.Address.Length > 0;

    private IReadOnlyList<ImageReference> Served => BootstrapImages.Of(_resolved.Spec, _resolved.AgentImage);

    public IEnumerable<ImageQuestion> ListQuestions()
    {
        var questions = ListBootstrapQuestions().ToList();
        if (IsDelivered)
        {
            questions.Add(DeliveryQuestion);
        }

        if (questions.Count == 0)
        {
            // A node that cannot get an agent fails whatever else it needs.
            return [];
        }

        if (DisplacedOperator is not null)
        {
            questions.Add(DisplacedOperator.QuestionFor(group));
        }

        return questions.Union(DaemonSets.ListQuestions());
    }

    /// <param name="answer">The agents' answer; null if it was not asked.</param>
    public NewNodeCoverage Evaluate(AgentSetAnswer? answer)
    {
        CoverageFinding?[] findings = [JudgeAgent(answer), DisplacedOperator?.Judge(group, answer), DaemonSets.Judge(answer)];
        var finding = findings.OfType<CoverageFinding>().MaxBy(found => found.Verdict)!;
        if (finding.Verdict <= CoverageVerdict.Unknown)
        {
            finding = FindIdleOperator() ?? finding;
        }

        // Nothing in the cluster shows whether the machine image has it.
        if (finding.Verdict < CoverageVerdict.Unknown && group.Flavor.Bootstrap.KubeletImage is { } remedy)
        {
            var reason = $"{group.Flavor.Title} first pulls kubelet's image by itself, and no agent serves that pull";
            finding = new CoverageFinding(CoverageVerdict.Unknown, reason, remedy);
        }

        return new NewNodeCoverage(
            AgentSet.Mirror, AgentSet.Flavor, group.Platform, HasBootstrap, finding.Verdict, finding.Reason, finding.Remedy);
    }

    /// <summary>The bootstrap listener serves its images whatever the policies for pods say, so only their parts count.</summary>
    private static PullObstacle WithoutPolicies(ImageCopies copies) => copies switch
    {
        { Obstacle: PullObstacle.None } or { Copies.Count: > 0 } => PullObstacle.None,
        { MissingBlobs: > 0 } => PullObstacle.MissingBlobs,
        { Obstacle: PullObstacle.NotPublic, Digest: null, Silent.Count: 0 } => PullObstacle.NoHolder,
        { Obstacle: PullObstacle.NotPublic } => PullObstacle.Unsure,
        _ => copies.Obstacle,
    };

    private static CoverageFinding NotServed(string reason, string remedy) => new(CoverageVerdict.NotMirrored, reason, remedy);

    private IEnumerable<ImageQuestion> ListBootstrapQuestions() =>
        Served.Where((_, index) => index == 0 || needsSandbox).Select(image => new ImageQuestion(group.Architecture, image.ToString()));

    /// <summary>If a node has two ways to get its agent, the better one counts.</summary>
    private CoverageFinding JudgeAgent(AgentSetAnswer? answer)
    {
        var ofBootstrap = FindObstacle(answer)
            ?? ListBootstrapQuestions().Select(question => Judge(question, answer)).MaxBy(found => found.Verdict)!;
        if (!IsDelivered)
        {
            return ofBootstrap;
        }

        var ofDelivery = JudgeDelivery(answer);
        return HasBootstrap && ofBootstrap.Verdict <= ofDelivery.Verdict ? ofBootstrap : ofDelivery;
    }

    private CoverageFinding? FindObstacle(AgentSetAnswer? answer)
    {
        if (!HasBootstrap)
        {
            return NotServed(
                "spec.bootstrap.address is not set, so it needs the agent's image from its machine image",
                group.Flavor.Bootstrap.KubeletImage ?? Setup);
        }

        if (BootstrapImages.FindObstacle(_resolved.Spec, _resolved.AgentImage) is { } obstacle)
        {
            return NotServed("the agents serve no images to new nodes", obstacle);
        }

        if (agentImages.FirstOrDefault(use => !IsServed(use.Image)) is { } other)
        {
            return NotServed(
                $"the agent's pod needs {other.Image}, which the agents do not serve",
                "Exempt the agents from admission webhooks. If one only renames their image, delete one agent pod: the operator follows.");
        }

        // A sandbox image of localhost is part of the machine image.
        return needsSandbox && _resolved.Spec.Bootstrap.SandboxImage.Length == 0
            && answer?.SandboxImage?.StartsWith("localhost/", StringComparison.Ordinal) != true
            ? NotServed("the agents serve no sandbox image", "Set spec.bootstrap.sandboxImage, or use --skip-sandbox if nodes have it.")
            : null;
    }

    /// <summary>A node gets an agent only after the operator has labelled it.</summary>
    private CoverageFinding? FindIdleOperator()
    {
        var isPaused = mirror.Metadata.Annotations?.GetValueOrDefault(ProblemFinder.PausedAnnotation) is not (null or "false");
        var cause = isPaused ? "the RegistryMirror is paused" : "the operator has no leader";
        return isPaused || IsOperatorDown
            ? new CoverageFinding(CoverageVerdict.NotMirrored, $"{cause}, so it gets no agent", "See kubectl peili status.")
            : null;
    }

    private bool IsCopied(string image) => IsOwn ? OwnImages.IsOwn(image) : image == AdmittedImage;

    private CoverageFinding JudgeDelivery(AgentSetAnswer? answer)
    {
        if (needsSandbox && answer?.SandboxImage?.StartsWith("localhost/", StringComparison.Ordinal) != true)
        {
            return NotServed(
                "the operator copies the agent's image, but not the sandbox image",
                $"{group.Flavor.Bootstrap.KubeletImage} {IncludeSandbox}".TrimStart());
        }

        if (agentImages.FirstOrDefault(use => !IsCopied(use.Image) || use.PullPolicy == AgentPullPolicy.Always) is { } pulled)
        {
            return new(
                CoverageVerdict.NotMirrored, $"admission makes the agent's pod pull {pulled.Image}", "Exempt the agents from that policy.");
        }

        if (answer?.Images.GetValueOrDefault(DeliveryQuestion) is not { } copies)
        {
            return CoverageFinding.OfSilentAgents(AgentSet);
        }

        return IsOwn ? JudgeOwnImage(copies) : new PullFailureDelivery(group, Nodes, Agents).Judge(copies);
    }

    /// <summary>The operator copies from labelled nodes. A label can outlast its image, so the agents' answer counts too.</summary>
    private CoverageFinding JudgeOwnImage(ImageCopies copies)
    {
        // Agents do not search for an image that the RegistryMirror excludes.
        var isCounted = copies is { Digest: not null, IsSample: false } || WithoutPolicies(copies) == PullObstacle.NoHolder;
        var tag = ImageReference.ParseOrNull(AgentImage)?.Tag ?? "";
        var sources = Nodes.Where(node => node.Architecture == group.Architecture && !node.IsUnreachable && OwnImages.TagOn(node) == tag)
            .Where(node => !isCounted || copies.Copies.Any(copy => copy.Node == node.Name)).ToList();
        return sources switch
        {
            [] => new(
                CoverageVerdict.Incomplete, $"no reachable {group.Architecture} node has {AgentImage}", "Run kubectl peili install again."),
            [var only] => new(
                CoverageVerdict.OneCopy, $"only {only.Name} has the agent's image", "If it is lost, run kubectl peili install again."),
            _ => new(CoverageVerdict.Safe),
        };
    }

    private bool IsServed(string image) => ImageReference.TryParse(image, out var reference) && Served.Contains(reference);

    private CoverageFinding Judge(ImageQuestion question, AgentSetAnswer? answer)
    {
        if (answer?.Images.GetValueOrDefault(question) is not { } copies)
        {
            return CoverageFinding.OfSilentAgents(AgentSet);
        }

        var finding = CoverageFinding.Of(copies with { Obstacle = WithoutPolicies(copies) }, AgentSet.Mirror, group);
        return finding.Verdict switch
        {
            CoverageVerdict.Safe => finding,
            CoverageVerdict.Incomplete => new CoverageFinding(
                finding.Verdict, $"{question.Image}: {finding.Reason}",
                mirror.Status?.Bootstrap?.Message is { Length: > 0 } message ? message : "The agents fetch it. See kubectl peili status."),
            _ => finding with { Reason = $"{question.Image}: {finding.Reason}" },
        };
    }
}
