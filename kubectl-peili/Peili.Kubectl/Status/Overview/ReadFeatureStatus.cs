namespace Peili.Kubectl.Status.Overview;

/// <summary>Reads a feature's part of the status.</summary>
internal delegate Task<FeatureStatus> ReadFeatureStatus(StatusInputs inputs, CancellationToken cancellationToken);
