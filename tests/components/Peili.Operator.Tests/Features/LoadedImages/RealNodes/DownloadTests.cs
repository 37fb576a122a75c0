using System.Net;
using System.Net.Http.Headers;
using Peili.Crds;
using Peili.LocalCluster.Images;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>Who can read a loaded image from the ops port.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class DownloadTests(SharedRealCluster shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task User_of_a_node_reads_no_content_without_the_token()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-token");
        var recipe = LoadScene.Recipe(591, 1000);
        var image = await scene.Cluster.Machines.BuildAsync(recipe, Cancellation);
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(recipe));
        var status = (await scene.ReadAsync()).Status!;
        using var http = scene.Cluster.Nodes.First(node => node.Name == status.Nodes[0]).Machine.CreateHttpClient();
        http.BaseAddress = new Uri($"http://127.0.0.1:{new PortsSpec().Ops}/");

        foreach (var blob in new[] { image.Root, image.Layers[^1] })
        {
            (await GetAsync(blob, token: null)).ShouldBe(HttpStatusCode.Forbidden);
            (await GetAsync(blob, "wrong")).ShouldBe(HttpStatusCode.Forbidden);
            (await GetAsync(blob, status.DownloadToken)).ShouldBe(HttpStatusCode.OK);
        }

        var located = await http.GetStringAsync(new Uri($"locate?ref={scene.Name}", UriKind.Relative), Cancellation);
        located.ShouldContain(image.Root.Digest);
        (await http.GetStringAsync(new Uri("status", UriKind.Relative), Cancellation)).ShouldNotContain(status.DownloadToken);
        (await scene.PluginAsync(0, "images", "-o", "json")).ShouldNotContain(status.DownloadToken);

        async Task<HttpStatusCode> GetAsync(BlobDescriptor blob, string? token)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"loaded/blobs/{blob.Digest}");
            request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
            using var response = await http.SendAsync(request, Cancellation);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Save_needs_only_its_documented_permissions()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-saver");
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(592, 1000)));
        var kubeConfig = scene.PathOf("kubeconfig");
        var script =
            $"""
            trap 'kubectl delete clusterrolebinding/saver; kubectl -n peili-system delete role,rolebinding saver-reads saver-forwards' EXIT
            kubectl -n load-saver create serviceaccount saver
            subject=--serviceaccount=load-saver:saver
            kubectl create clusterrolebinding saver --clusterrole=peili-viewer $subject
            kubectl -n peili-system create role saver-reads --verb=get,list --resource=pods
            kubectl -n peili-system create role saver-forwards --verb=create --resource=pods/portforward
            kubectl -n peili-system create rolebinding saver-reads --role=saver-reads $subject
            kubectl -n peili-system create rolebinding saver-forwards --role=saver-forwards $subject
            kubectl config view --raw --flatten >{kubeConfig}
            kubectl --kubeconfig={kubeConfig} config set-credentials saver --token="$(kubectl -n load-saver create token saver)"
            kubectl --kubeconfig={kubeConfig} config set-context --current --user=saver
            timeout 120 sh -c 'until kubectl --kubeconfig={kubeConfig} -n peili-system auth can-i create pods --subresource=portforward
                do sleep 0.2; done'
            KUBECONFIG={kubeConfig} kubectl peili save --file {scene.PathOf("backup.tar")}
            """;

        var saved = await scene.ShellAsync(script);

        (saved.OutputOrThrow("save") + saved.Error).ShouldContain($"with {scene.Name}");
    }
}
