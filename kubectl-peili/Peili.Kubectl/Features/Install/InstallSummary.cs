using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Install;

/// <summary>The last lines of <c>install</c>: its result, and the next command.</summary>
/// <param name="Rollout">The last state of the rollout.</param>
/// <param name="Version">The version that was installed.</param>
/// <param name="Namespace">The installation's namespace.</param>
/// <param name="KubectlArguments">The options that select the cluster. The next command needs them too.</param>
/// <param name="IsSettled">False if the wait for the agents has timed out.</param>
internal sealed record InstallSummary(
    Rollout Rollout, string Version, string Namespace, IReadOnlyList<string> KubectlArguments, bool IsSettled)
{
    public bool IsSuccess => IsSettled && Rollout.IsSuccess;

    private bool HasFaults => Rollout.WrongNodes.Any() || Rollout.SideFaults.Any();

    private bool OnlyInspects => Rollout.Mirrors.Count > 0 && Rollout.Mirrors.All(mirror => mirror.Spec.Mode == MirrorMode.Inspect);

    public void Write(TextReport report)
    {
        report.Line();
        report.Paragraph(new Cell(DescribeResult(), IsSuccess && !HasFaults ? Tint.Green : Tint.Yellow));
        var (advice, command) = ChooseNextStep();
        report.Line($"{advice}: ", new Cell($"{command} {ShellText.Join(KubectlArguments)}".TrimEnd(), Tint.Bold));
    }

    private string DescribeResult()
    {
        var all = Rollout.Nodes.Count;
        var inspected = Rollout.Nodes.Count(NodeRow.IsInspected);
        if (OnlyInspects)
        {
            return $"Peili {Version} is installed in the mode Inspect, so the agents only report. Able to mirror: {Share(inspected)}.";
        }

        var others = inspected > 0 ? $" In the mode Inspect: {Share(inspected)}." : "";
        return $"Peili {Version} is installed. Mirroring: {Share(Rollout.Nodes.Count(NodeRow.IsReady))}.{others}";

        string Share(int count) => all == 1 ? $"{count} of 1 node" : $"{count} of {all} nodes";
    }

    private (string Advice, string Command) ChooseNextStep()
    {
        const string Status = "kubectl peili status";
        if (!IsSettled && HasFaults)
        {
            // The wait may have ended at a fault, which more waiting does not repair.
            return ("The rollout is not complete. Follow the steps above, and then run", Status);
        }

        if (!IsSettled)
        {
            return ("The rollout is not complete. To follow it, run", $"{Status} --watch");
        }

        // An offer to repair a node switches the mode too.
        var hasOffer = Rollout.WrongNodes.Any(node => RemediationOffer.For(node, Rollout.Mirrors) is not null);
        var canTurnOn = !hasOffer && Rollout.Nodes.Any(NodeRow.IsInspected);
        if (canTurnOn && Rollout.Mirrors is [{ Key.Name: "default", Spec.Mode: MirrorMode.Inspect }])
        {
            var advice = HasFaults ? "Follow the steps above. To mirror, run" : "To mirror, run";
            return (advice, MirrorAdvice.TurnOnWithPlugin(Namespace));
        }

        if (HasFaults)
        {
            return ("Follow the steps above, and then run", Status);
        }

        if (!Rollout.Nodes.Any(NodeRow.IsReady))
        {
            return ("For the next step, run", Status);
        }

        return ("Start a pod, and see where its image came from", "kubectl peili pulls");
    }
}
