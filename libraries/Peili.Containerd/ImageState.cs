namespace Peili.Containerd;

/// <summary>What is known of one image name.</summary>
/// <param name="Name">The name, as containerd has it.</param>
/// <param name="Snapshot">A snapshot with the name's target and parts, if the image exists.</param>
/// <param name="UpdatedAt">The time of the last pull or import; null if it is unknown, or the image does not exist.</param>
public sealed record ImageState(string Name, ImageStoreSnapshot Snapshot, DateTimeOffset? UpdatedAt);
