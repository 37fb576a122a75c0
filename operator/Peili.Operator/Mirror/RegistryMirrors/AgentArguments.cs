using System.Globalization;
using Peili.Crds;
using Peili.Flavors;
using Peili.Oci;
using Peili.Operator.Cluster.Manifests;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>The command line of an agent.</summary>
internal static class AgentArguments
{
    /// <summary>What <c>serve</c> is told.</summary>
    public static IEnumerable<string> Of(RegistryMirrorSpec spec, Flavor flavor, AgentPaths paths, string inNamespace, bool hasConfiguration)
    {
        yield return "serve";
        if (hasConfiguration)
        {
            yield return "--config=/etc/peili/config/agent.yaml";
        }

        yield return $"--flavor={flavor.Name}";
        yield return $"--containerd-socket={paths.Socket}";
        if (spec.Containerd.ConfigPath.Length > 0)
        {
            // Otherwise the agent sees which one containerd was started with.
            yield return $"--containerd-config={paths.Config}";
        }

        yield return $"--hosts-dir={paths.Hosts}";
        yield return "--state-path=/var/lib/peili";
        yield return Port("--registry-address=127.0.0.1", spec.Ports.Registry);
        yield return Port("--ops-address=127.0.0.1", spec.Ports.Ops);
        if (spec.Ports.Peer != new PortsSpec().Peer)
        {
            yield return Port("--peer-address=[::]", spec.Ports.Peer);
        }

        yield return "--tls-ca=/etc/peili/tls/ca.crt";
        yield return "--tls-cert=/etc/peili/tls/tls.crt";
        yield return "--tls-key=/etc/peili/tls/tls.key";
        yield return "--cluster-key-file=/etc/peili/tls/keys";
        yield return "--seed-file=/etc/peili/seeds/seeds";
        yield return Port($"--seed=peili-agent.{inNamespace}.svc", spec.Ports.Peer);
        if (spec.Metrics.Mode == MetricsMode.Node)
        {
            yield return Port("--metrics-address=[::]", spec.Ports.Metrics);
            yield return "--metrics-token-file=/etc/peili/metrics/token";
        }

        yield return $"--resolve-tags={spec.ResolveTags}";
        if (spec.PrivateImages is { } privateImages)
        {
            yield return $"--private-images={privateImages}";
        }

        if (spec.EffectivePrivateImages != PrivateImages.Serve)
        {
            foreach (var image in spec.PublicImages)
            {
                yield return $"--public-image={image}";
            }
        }

        // spec.agent.image may name 0.9.0, which needs none to serve a platform's entries. Later agents take it as header there.
        yield return $"--registry-auth={(flavor.RegistryAuth ? "header" : "none")}";
        yield return $"--log-level={spec.Agent.LogLevel}";
        foreach (var registry in spec.Registries)
        {
            yield return $"--registry={registry}";
        }

        foreach (var filter in spec.Filters)
        {
            yield return $"--filter={filter}";
        }

        if (spec.Relay.Mode is RelayMode.Off or RelayMode.Disabled)
        {
            yield return "--relay=off";
        }

        yield return $"--relay-wait={spec.Relay.Wait}";
        yield return $"--relay-min-rate={spec.Relay.MinRate}";
        if (spec.Uploads.Rate.Length > 0)
        {
            yield return $"--upload-rate={spec.Uploads.Rate}";
        }

        if (spec.Uploads.Concurrent > 0)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"--uploads={spec.Uploads.Concurrent}");
        }

        // Only values that differ from the defaults: spec.agent.image may name an agent that does not know these options.
        var defaults = new KeepLayersSpec();
        if (spec.KeepLayers.Mode != defaults.Mode)
        {
            yield return "--keep-layers=off";
        }

        if (spec.KeepLayers.MaxPercent != defaults.MaxPercent)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"--keep-layers-max-percent={spec.KeepLayers.MaxPercent}");
        }

        if (spec.KeepLayers.ReleasePercent != defaults.ReleasePercent)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"--keep-layers-release-percent={spec.KeepLayers.ReleasePercent}");
        }

        if (spec.Upstream.PullCredentials != PullCredentialsMode.Use)
        {
            yield return $"--pull-credentials={spec.Upstream.PullCredentials}";
        }

        if (spec.Upstream.SilenceTimeout != new UpstreamSpec().SilenceTimeout)
        {
            yield return $"--silence-timeout={spec.Upstream.SilenceTimeout}";
        }

        foreach (var group in spec.Upstream.NodeCredentials)
        {
            yield return $"--node-credentials={group}";
        }

        foreach (var group in spec.Upstream.ReportPulls)
        {
            yield return $"--report-pulls={group}";
        }

        if (spec.Mode == MirrorMode.Inspect)
        {
            yield return AgentFlags.Inspect;
        }

        if (spec.ExistingHosts == ExistingHosts.Replace)
        {
            yield return "--replace-existing";
        }

        if (spec.UpstreamFallback == false)
        {
            yield return AgentFlags.NoUpstream;
        }
    }

    /// <summary>The options for new nodes; none without images.</summary>
    public static IEnumerable<string> Of(BootstrapSpec spec, IReadOnlyList<ImageReference> images) => images.Count == 0 ? [] :
    [
        .. images.Select(image => $"--bootstrap-image={image}"),
        .. spec.Port == new BootstrapSpec().Port ? [] : new[] { Port("--bootstrap-address=[::]", spec.Port) },
        .. spec.Rate.Length == 0 ? [] : new[] { $"--bootstrap-rate={spec.Rate}" },
    ];

    private static string Port(string option, int port) => string.Create(CultureInfo.InvariantCulture, $"{option}:{port}");
}
