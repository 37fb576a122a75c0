using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Peili.LocalCluster.Security;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>A mutating webhook for all new pods but those of Peili, on the loopback of a cluster's control plane.</summary>
public sealed class PodWebhook : IAsyncDisposable
{
    private const int Port = 8443;

    private readonly CertificateAuthority _authority = new();
    private readonly Action<JsonNode> _mutate;
    private readonly WebApplication _host;

    private PodWebhook(KubernetesCluster cluster, Action<JsonNode> mutate)
    {
        _mutate = mutate;
        var (certificate, key) = _authority.Issue(identity: null, address: IPAddress.Loopback);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration()
            .UseSockets(sockets => sockets.CreateBoundListenSocket = address => cluster.ControlPlaneMachine.Listen((IPEndPoint)address))
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, Port, endpoint => endpoint.UseHttps(X509Certificate2.CreateFromPem(certificate, key))));
        _host = builder.Build();
        _host.Run(AnswerAsync);
    }

    /// <summary>Starts and registers one. The API server begins to ask it a moment later.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="mutate">Changes the spec of the pod that it gets.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<PodWebhook> StartAsync(KubernetesCluster cluster, Action<JsonNode> mutate, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var webhook = new PodWebhook(cluster, mutate);
        await webhook._host.StartAsync(cancellationToken);
        var configuration = $$"""
            apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingWebhookConfiguration
            metadata: {name: pods}
            webhooks:
            - name: pods.policy.test
              sideEffects: None
              timeoutSeconds: 30
              admissionReviewVersions: [v1]
              objectSelector: {matchExpressions: [{key: app.kubernetes.io/name, operator: DoesNotExist}]}
              rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]
              clientConfig:
                url: https://127.0.0.1:{{Port}}
                caBundle: {{Convert.ToBase64String(Encoding.ASCII.GetBytes(webhook._authority.Pem))}}
            """;
        (await cluster.KubectlAsync(["apply", "-f", "-"], configuration, cancellationToken)).OutputOrThrow("kubectl apply");
        return webhook;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _authority.Dispose();
    }

    private async Task AnswerAsync(HttpContext http)
    {
        var review = (await JsonNode.ParseAsync(http.Request.Body, cancellationToken: http.RequestAborted))!.AsObject();
        var pod = review["request"]!["object"]!;
        _mutate(pod);
        var patch = new JsonArray(new JsonObject { ["op"] = "replace", ["path"] = "/spec", ["value"] = pod["spec"]!.DeepClone() });
        review["response"] = new JsonObject
        {
            ["uid"] = review["request"]!["uid"]!.DeepClone(),
            ["allowed"] = true,
            ["patchType"] = "JSONPatch",
            ["patch"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(patch.ToJsonString())),
        };
        review.Remove("request");
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(review.ToJsonString(), http.RequestAborted);
    }
}
