namespace Peili.Kubectl.Features.Coverage;

/// <summary>A pull that an agent is to rehearse.</summary>
internal sealed record ImageQuestion(string Architecture, string Image, bool IsVolume = false);
