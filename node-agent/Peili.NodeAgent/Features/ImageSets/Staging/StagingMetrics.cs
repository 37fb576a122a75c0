using System.Diagnostics.Metrics;
using Peili.AgentApi;
using Peili.Hosting;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>The instruments of staging.</summary>
internal sealed class StagingMetrics(ImageStager stager) : IMetricsSource
{
    public void AddInstruments(Meter meter)
    {
        meter.CreateObservableGauge(
            "peili.agent.staging.images",
            () => Labels.Each<StagingState>("state", state => stager.List.Images.Count(image => image.Result.State == state)),
            "{image}",
            "Images that the operator wants staged on this node, by state.");
        meter.CreateObservableGauge(
            "peili.agent.staging.held", () => stager.List.Images.Sum(image => image.Bytes), "By",
            "Disk space of staged layers that kubelet has not pulled yet.");
        meter.CreateObservableCounter(
            "peili.agent.staging.ended", () => Labels.Each<StagingOutcome>("outcome", stager.CountEnded), "{image}",
            "Wholly or partly staged images that were pulled or given up.");
    }
}
