using Peili.Crds;
using Peili.Kubectl.Common;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Notes the fields that open private images as a side effect.</summary>
internal static class OpenImageNotes
{
    public static IEnumerable<Problem> Find(IEnumerable<RegistryMirror> mirrors) => mirrors
        .Where(mirror => mirror.Spec is { Mode: MirrorMode.Mirror, EffectivePrivateImages: PrivateImages.Serve })
        .SelectMany(Find);

    private static IEnumerable<Problem> Find(RegistryMirror mirror)
    {
        if (mirror.Spec.ResolveTags == ResolveTags.Always)
        {
            yield return Note(mirror, "spec.resolveTags: Always", "even while the registry is up");
        }

        if (mirror.Spec.Upstream.PullCredentials == PullCredentialsMode.Ignore)
        {
            yield return Note(mirror, "spec.upstream.pullCredentials: Ignore", "in an outage");
        }
    }

    private static Problem Note(RegistryMirror mirror, string setting, string when) => new(
        false,
        $"RegistryMirror {mirror.Metadata.Name}: {setting} opens private images on its nodes to pods without the pull secret, {when}.",
        $"To protect them, remove that field{(mirror.Spec.PrivateImages is null ? "" : " and spec.privateImages")}.");
}
