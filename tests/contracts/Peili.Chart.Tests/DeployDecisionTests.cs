using Peili.LocalCluster;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Kubernetes;

namespace Peili.Chart.Tests;

/// <summary>The commands that scripts/release/deploy chooses. Docker, kind, k3d and the cluster are fakes that record their calls.</summary>
[Tier(Tier.E2E)]
public sealed class DeployDecisionTests : IDisposable
{
    private const string Fake = """
        #!/bin/sh
        call="${0##*/} $*"
        echo "$call" >>"${0%/*}/calls"
        for last; do [ "${previous:-}" != --iidfile ] || echo "sha256:$$" >"$last"; previous=$last; done
        case $call in
            "kubectl kustomize"*) PATH=${PATH#*:} exec kubectl "$@" ;;
            *current-context) echo "$CONTEXT" ;;
            *"--raw /version"*) echo "{\"gitVersion\": \"${SERVER:-v1.34.1+k3s1}\"}" ;;
            *"get deployments"*) echo "${HELM_RELEASE:-}" ;;
            *"get nodes"*) printf '%s\n' ${NODES:-arm64 arm64} ;;
            *"get registrymirrors"*) echo "${MIRRORS:-}" ;;
            *install.yaml) grep -E 'image: .*peili-|value: .*peili-' "$last" >>"${0%/*}/calls" ;;
        esac

        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("peili-deploy-").FullName;

    private string Calls => File.ReadAllText(Path.Combine(_folder, "calls"));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("kind-dev", "", @"kind load image-archive \S+/peili-agent.tar --name dev\n", "localhost")]
    [InlineData("k3d-dev", "", @"k3d image import \S+/peili-agent.tar --cluster dev\n", "localhost")]
    [InlineData("kind-dev", "registry.example/team/", "docker push registry.example/team/peili-agent:", "registry.example/team")]
    public async Task Manifests_name_the_images_that_were_loaded_or_pushed(string context, string registry, string delivery, string prefix)
    {
        (await DeployAsync($"CONTEXT={context}", $"REGISTRY={registry}")).OutputOrThrow("deploy");

        Calls.ShouldContain("--platform linux/arm64");
        Calls.ShouldMatch(delivery);
        Calls.ShouldMatch($@"(?s)docker tag \S+ ({prefix}/peili-agent:\S+)\n.*value: \1\n");
        Calls.ShouldMatch($@"(?s)docker tag \S+ ({prefix}/peili-operator:\S+)\n.*image: \1\n");
        Calls.ShouldContain($"kubectl --context {context} apply --filename config/samples/registrymirror.yaml");
    }

    [Fact]
    public async Task Without_a_registry_the_plugin_installs_the_saved_images()
    {
        (await DeployAsync("CONTEXT=production", "MODE=Inspect")).OutputOrThrow("deploy");

        Calls.ShouldMatch(@"(?s)docker save --output (\S+)/peili-agent.tar .*peili install --context production --images \1 .*Inspect\n");
        Calls.ShouldNotContain("push");
        Calls.ShouldNotContain("apply");
    }

    [Fact]
    public async Task Upgrade_of_an_old_cluster_uses_legacy_manifests_and_adds_no_RegistryMirror()
    {
        (await DeployAsync("CONTEXT=kind-dev", "SERVER=v1.24.17-gke.100", "MIRRORS=registrymirror.peili.dev/mine")).OutputOrThrow("deploy");

        Calls.ShouldContain("kustomize config/legacy");
        Calls.ShouldNotContain("registrymirror.yaml");
    }

    [Theory]
    [InlineData("NODES=amd64 arm64", "found: amd64 arm64")]
    [InlineData("SERVER=v1.19.0", "1.20 or newer")]
    [InlineData("HELM_RELEASE=peili", "helm upgrade")]
    public async Task Unsuitable_cluster_is_refused_before_the_build(string setting, string message)
    {
        var result = await DeployAsync("CONTEXT=kind-dev", setting);

        result.ExitCode.ShouldNotBe(0);
        result.Error.ShouldContain(message);
        Calls.ShouldNotContain("docker build");
    }

    private async Task<CommandResult> DeployAsync(params string[] settings)
    {
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");

        // A shell writes the fakes: a file that this process has open for writing cannot be executed while another test forks.
        const string script = """
            cd "$0" && cat >fake && chmod +x fake && for name in kubectl kubectl-peili docker kind k3d; do ln -s fake $name; done
            PATH="$0:$PATH" exec env REGISTRY= BUILDER=docker "$@"
            """;
        return await Command.RunAsync(
            "sh", ["-c", script, _folder, .. settings, Checkout.PathOf("scripts", "release", "deploy")], Fake, TestContext.Current.CancellationToken);
    }
}
