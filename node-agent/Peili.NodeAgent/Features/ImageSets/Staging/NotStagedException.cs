namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>Ends an attempt with a state that only staging has.</summary>
internal sealed class NotStagedException(StagingResult result) : NotSupportedException(result.Message)
{
    public StagingResult Result => result;
}
