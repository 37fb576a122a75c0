using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Peili.LocalCluster.Security;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>An admission webhook on loopback, which a kube-apiserver asks about every write. It judges those of service accounts, may give their pods other images, and admits all others.</summary>
internal sealed class AdmissionWebhook : IAsyncDisposable
{
    /// <summary>Its name, which the API server tells to those who are refused.</summary>
    internal const string Name = "admission.policy.test";

    private readonly CertificateAuthority _authority = new();
    private const string Images = "/images";

    private readonly Func<ApiWrite, string?> _refusal;
    private readonly Func<string, string> _image;
    private readonly WebApplication _host;

    private AdmissionWebhook(Func<ApiWrite, string?> refusal, Func<string, string> image)
    {
        (_refusal, _image) = (refusal, image);
        var (certificate, key) = _authority.Issue(identity: null, address: IPAddress.Loopback);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, 0, endpoint => endpoint.UseHttps(X509Certificate2.CreateFromPem(certificate, key))));
        _host = builder.Build();
        _host.Run(AnswerAsync);
    }

    /// <summary>Starts one, and has a server ask it.</summary>
    /// <param name="client">An administrator's.</param>
    /// <param name="server">The API server, which reaches this machine's loopback.</param>
    /// <param name="refusal">Returns why a write is refused, or null.</param>
    /// <param name="image">Returns the image that a container of a new pod gets instead of its own.</param>
    internal static async Task<AdmissionWebhook> StartAsync(HttpClient client, Uri server, Func<ApiWrite, string?> refusal, Func<string, string> image)
    {
        var webhook = new AdmissionWebhook(refusal, image);
        await webhook._host.StartAsync();
        await RegisterAsync("Validating", "/", """{"operations": ["*"], "apiGroups": ["*"], "apiVersions": ["*"], "resources": ["*/*"]}""");
        await RegisterAsync("Mutating", Images, """{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}""");
        return webhook;

        async Task RegisterAsync(string kind, string path, string rule)
        {
            using var created = await client.PostAsJsonAsync(
                new Uri(server, $"/apis/admissionregistration.k8s.io/v1/{kind.ToLowerInvariant()}webhookconfigurations"),
                JsonNode.Parse(
                    $$"""
                    {
                      "apiVersion": "admissionregistration.k8s.io/v1", "kind": "{{kind}}WebhookConfiguration", "metadata": {"name": "{{Name}}"},
                      "webhooks": [{
                        "name": "{{Name}}", "failurePolicy": "Ignore", "sideEffects": "None", "timeoutSeconds": 30, "admissionReviewVersions": ["v1"],
                        "clientConfig": {"url": "{{webhook._host.Urls.Single()}}{{path}}", "caBundle": "{{Convert.ToBase64String(Encoding.ASCII.GetBytes(webhook._authority.Pem))}}"},
                        "rules": [{{rule}}]
                      }]
                    }
                    """));
            if (!created.IsSuccessStatusCode)
            {
                throw new InvalidOperationException(await created.Content.ReadAsStringAsync());
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _authority.Dispose();
    }

    private async Task AnswerAsync(HttpContext http)
    {
        var review = (await JsonNode.ParseAsync(http.Request.Body, cancellationToken: http.RequestAborted))!.AsObject();
        var request = review["request"]!.AsObject();
        var isJudged = ((string?)request["userInfo"]!["username"])!.StartsWith("system:serviceaccount:", StringComparison.Ordinal);
        var why = isJudged && http.Request.Path != Images ? _refusal(WriteOf(request)) : null;

        // Without a code, as policy engines answer.
        var response = new JsonObject { ["uid"] = request["uid"]!.DeepClone(), ["allowed"] = why is null, ["status"] = why is null ? null : new JsonObject { ["message"] = why } };
        if (isJudged && http.Request.Path == Images)
        {
            var patch = new JsonArray([.. request["object"]!["spec"]!["containers"]!.AsArray().Select((container, index) =>
                new JsonObject { ["op"] = "replace", ["path"] = $"/spec/containers/{index}/image", ["value"] = _image((string)container!["image"]!) })]);
            (response["patchType"], response["patch"]) = ("JSONPatch", Convert.ToBase64String(Encoding.UTF8.GetBytes(patch.ToJsonString())));
        }

        review["response"] = response;
        review.Remove("request");
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(review.ToJsonString(), http.RequestAborted);
    }

    private static ApiWrite WriteOf(JsonObject request)
    {
        var name = (string?)request["name"] is { Length: > 0 } known ? known : (string?)request["object"]?["metadata"]?["name"];
        var method = (string?)request["operation"] switch
        {
            "CREATE" => "POST",
            "DELETE" => "DELETE",
            _ => "PATCH",
        };
        return new ApiWrite(
            method,
            $"/{request["resource"]!["resource"]}/{name}{((string?)request["subResource"] is { Length: > 0 } part ? $"/{part}" : "")}",
            request["object"]?.ToJsonString() ?? "");
    }
}
