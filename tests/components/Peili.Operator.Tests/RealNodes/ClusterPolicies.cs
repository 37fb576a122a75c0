using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Peili.LocalCluster.Security;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>
/// What clusters commonly enforce, in Peili's namespace. Quota and LimitRange are real. One webhook stands in for the rest: it gives every
/// container a proxy that does not work, and rejects a pod that a default-deny policy would cut off or a service mesh would inject.
/// </summary>
internal sealed class ClusterPolicies : IAsyncDisposable
{
    private const string Namespace = "peili-system";

    private readonly CertificateAuthority _authority = new();
    private readonly RealCluster _cluster;
    private readonly Socket _socket;
    private readonly WebApplication _host;

    private ClusterPolicies(RealCluster cluster)
    {
        (_cluster, _socket) = (cluster, cluster.Kubernetes.ControlPlaneMachine.Listen(new IPEndPoint(IPAddress.Loopback, 0)));
        var (certificate, key) = _authority.Issue(identity: null, address: IPAddress.Loopback);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(
            kestrel => kestrel.ListenHandle(
                (ulong)_socket.Handle, endpoint => endpoint.UseHttps(X509Certificate2.CreateFromPem(certificate, key))));
        _host = builder.Build();
        _host.Run(ReviewAsync);
    }

    public static async Task<ClusterPolicies> EnforceAsync(RealCluster cluster)
    {
        var policies = new ClusterPolicies(cluster);
        await policies._host.StartAsync();
        var objects = $$$"""
            {apiVersion: v1, kind: Namespace, metadata: {name: {{{Namespace}}}, labels: {policies: enforced}} }
            ---
            apiVersion: v1
            kind: ResourceQuota
            metadata: {name: compute, namespace: {{{Namespace}}} }
            spec: {hard: {requests.cpu: 20, requests.memory: 20Gi, limits.cpu: 40, limits.memory: 40Gi}}
            ---
            apiVersion: v1
            kind: LimitRange
            metadata: {name: bounds, namespace: {{{Namespace}}} }
            spec: {limits: [{type: Container, min: {cpu: 10m, memory: 32Mi}, maxLimitRequestRatio: {memory: 4}}]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: default-deny, namespace: {{{Namespace}}} }
            spec: {podSelector: {}, policyTypes: [Ingress, Egress]}
            ---
            apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingWebhookConfiguration
            metadata: {name: policies}
            webhooks:
            - name: policies.test.example
              sideEffects: None
              timeoutSeconds: 30
              admissionReviewVersions: [v1]
              namespaceSelector: {matchLabels: {policies: enforced}}
              rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]
              clientConfig:
                url: https://{{{policies._socket.LocalEndPoint}}}/
                caBundle: {{{Convert.ToBase64String(Encoding.ASCII.GetBytes(policies._authority.Pem))}}}
            """;
        (await cluster.Kubernetes.KubectlAsync(["create", "-f", "-"], $"---\n{objects}", TestContext.Current.CancellationToken))
            .OutputOrThrow("kubectl");
        return policies;
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _socket.Dispose();
        _authority.Dispose();
    }

    private async Task ReviewAsync(HttpContext http)
    {
        var review = (await JsonNode.ParseAsync(http.Request.Body, cancellationToken: http.RequestAborted))!.AsObject();
        var pod = review["request"]!["object"]!;
        var refusal = IsInjected(pod["metadata"]!) ? "a service mesh would inject a sidecar"
            : await HasEgressAsync(pod) ? null
            : "no NetworkPolicy allows its egress";
        var patch = new JsonArray([.. pod["spec"]!["containers"]!.AsArray().Select((container, index) => new JsonObject
        {
            ["op"] = "add",
            ["path"] = $"/spec/containers/{index}/env",
            ["value"] = new JsonArray(
            [
                .. container!["env"]?.AsArray().Select(variable => variable!.DeepClone()) ?? [],
                new JsonObject { ["name"] = "HTTPS_PROXY", ["value"] = "http://127.0.0.1:9" },
                new JsonObject { ["name"] = "NO_PROXY", ["value"] = "localhost,.svc,10.96.0.0/12" },
            ]),
        })]);
        review["response"] = new JsonObject
        {
            ["uid"] = review["request"]!["uid"]!.DeepClone(),
            ["allowed"] = refusal is null,
            ["status"] = new JsonObject { ["message"] = refusal },
            ["patchType"] = "JSONPatch",
            ["patch"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(patch.ToJsonString())),
        };
        review.Remove("request");
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(review.ToJsonString(), http.RequestAborted);
    }

    /// <summary>The opt-outs of Istio and Linkerd.</summary>
    private static bool IsInjected(JsonNode metadata) =>
        (string?)metadata["labels"]?["sidecar.istio.io/inject"] != "false"
            || (string?)metadata["annotations"]?["linkerd.io/inject"] != "disabled";

    private async Task<bool> HasEgressAsync(JsonNode pod)
    {
        if ((bool?)pod["spec"]!["hostNetwork"] == true)
        {
            return true;
        }

        var policies = await _cluster.Kubernetes.KubectlAsync(
            ["get", "networkpolicies", "-n", Namespace, "-o", "json"], CancellationToken.None);
        return JsonNode.Parse(policies.Output)!["items"]!.AsArray().Any(policy => policy!["spec"]!["egress"] is JsonArray { Count: > 0 }
            && policy["spec"]!["podSelector"]!["matchLabels"]!.AsObject()
                .All(label => (string?)pod["metadata"]!["labels"]![label.Key] == (string?)label.Value));
    }
}
