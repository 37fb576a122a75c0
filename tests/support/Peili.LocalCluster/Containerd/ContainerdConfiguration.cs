namespace Peili.LocalCluster.Containerd;

/// <summary>Writes the configuration file of one node's containerd.</summary>
internal static class ContainerdConfiguration
{
    internal static string Render(
        ContainerdRelease release, ContainerdSettings settings, ContainerdPaths paths)
    {
        // The opt plugin would create /opt/containerd on this machine.
        var common =
            $"""
             root = "{paths.Root}"
             state = "{paths.State}"
             disabled_plugins = ["io.containerd.internal.v1.opt"]

             [grpc]
               address = "{paths.Socket}"

             [plugins."io.containerd.metadata.v1.bolt"]
               content_sharing_policy = "{(settings.IsolatedContent ? "isolated" : "shared")}"
             """;
        var configPath = settings.ConfigPathIsList ? $"{paths.Hosts}:/etc/docker/certs.d" : paths.Hosts;
        var images = release == ContainerdRelease.V2_1 ? Version3(settings, configPath) : Version2(settings, configPath);
        var imports = settings.Import is null ? "" : $"imports = [\"{settings.Import}\"]\n";
        return $"""
                version = {(release == ContainerdRelease.V2_1 ? 3 : 2)}
                {imports}{common}

                {(settings.Import is null ? images : "")}

                {settings.ExtraToml}
                """;
    }

    private static string Version2(ContainerdSettings settings, string certificates) =>
        $"""
         [plugins."io.containerd.grpc.v1.cri".registry]
           config_path = "{certificates}"

         [plugins."io.containerd.grpc.v1.cri".containerd]
           discard_unpacked_layers = {Boolean(settings.DiscardUnpackedLayers)}
         """;

    private static string Version3(ContainerdSettings settings, string certificates) =>
        $"""
         [plugins."io.containerd.cri.v1.images"]
           discard_unpacked_layers = {Boolean(settings.DiscardUnpackedLayers)}
           concurrent_layer_fetch_buffer = {settings.ConcurrentLayerFetchBuffer}

         [plugins."io.containerd.cri.v1.images".registry]
           config_path = "{certificates}"

         [plugins."io.containerd.transfer.v1.local"]
           concurrent_layer_fetch_buffer = {settings.ConcurrentLayerFetchBuffer}
           {(settings.ConcurrentUnpacks > 1 ? $"max_concurrent_unpacks = {settings.ConcurrentUnpacks}" : "")}
         """;

    private static string Boolean(bool value) => value ? "true" : "false";
}
