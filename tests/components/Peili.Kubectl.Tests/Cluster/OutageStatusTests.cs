using Peili.Crds;
using Peili.Kubectl.Tests.Support;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Kubectl.Tests.Cluster;

/// <summary><c>kubectl peili status</c> in the outage of a registry whose images are loaded, on a real API server.</summary>
[Collection(nameof(Scene))]
public sealed class OutageStatusTests(Scene scene) : IClassFixture<Scene>
{
    private const string Registry = "down.test";
    private const string Loaded = $"{Registry}/app:1";

    [Theory]
    [InlineData(Loaded, "no pod needs it")]
    [InlineData($"{Registry}/app:2", $"Registry {Registry} is down for 3 of 3 nodes")]
    public async Task Outage_is_harmless_only_if_the_image_of_a_CronJob_is_loaded(string image, string expected)
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        var cronVersion = await scene.ReadCronJobVersionAsync();
        var objects = $$"""
            apiVersion: peili.dev/v1alpha1
            kind: LoadedImage
            metadata: {name: {{LoadedImageNames.ObjectNameOf(Loaded)}} }
            spec: {image: "{{Loaded}}", content: {digest: "sha256:{{1:x64}}", mediaType: manifest, targetSize: 1, size: 1} }
            ---
            apiVersion: batch/{{cronVersion}}
            kind: CronJob
            metadata: {name: yearly, namespace: default}
            spec:
              schedule: "@yearly"
              jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: "{{image}}"}]} } } }
            """;
        await scene.KubectlAsync(objects, "create", "--validate=false", "-f", "-");
        try
        {
            await SetOutagesAsync($$"""[{"host": "{{Registry}}", "nodes": 3, "reason": "Unreachable"}]""");

            var status = await Plugin.RunAsync(scene.KubeConfig, null, ["peili", "status", "--output", "json"]);

            status.Output.ShouldContain(expected);
        }
        finally
        {
            await SetOutagesAsync("null");
            await scene.KubectlAsync(objects, "delete", "-f", "-");
        }
    }

    private Task SetOutagesAsync(string outages) => scene.ApplyAsync(
        Scene.Any(CrdKinds.Group, CrdKinds.Version, "registrymirrors", "RegistryMirror", isNamespaced: false),
        """{"metadata": {"name": "default"}}""",
        $$"""{"outages": {{outages}} }""");
}
