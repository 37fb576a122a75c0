using System.Buffers.Text;
using System.Net;
using System.Text.Json.Nodes;
using k8s.Exceptions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Tests.Support;
using Peili.TestSupport.Files;
using Peili.TestSupport.Kubernetes;

namespace Peili.Kubernetes.Tests.Configuration;

/// <summary>The auth-provider oidc, with the real kubectl and API server. The issuer is a fake that hands out the server's token.</summary>
[Tier(Tier.E2E)]
public sealed class OidcTests(SharedApiServer shared) : ServerTest(shared)
{
    private static readonly string s_expired = $"e30.{Base64Url.EncodeToString("""{"exp":1}"""u8)}.unsigned";

    private int _renewals;

    [Fact]
    public async Task A_valid_token_needs_no_issuer()
    {
        using var directory = new TestDirectory();
        await using var issuer = await StartIssuerAsync();
        using var client = Connect(directory, issuer, ControlPlane.Token, "first");

        await ListAsync(client);

        _renewals.ShouldBe(0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_expired_or_missing_token_is_renewed_once_and_stored(bool hasToken)
    {
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");
        using var directory = new TestDirectory();
        await using var issuer = await StartIssuerAsync();
        using var client = Connect(directory, issuer, hasToken ? s_expired : "", "first");

        await Task.WhenAll(ListAsync(client), ListAsync(client), ListAsync(client));

        _renewals.ShouldBe(1);
        (await File.ReadAllTextAsync(directory.PathOf("users"), Cancellation)).ShouldContain("refresh-token: second");
    }

    [Fact]
    public async Task A_refused_renewal_asks_for_a_new_login()
    {
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");
        using var directory = new TestDirectory();
        await using var issuer = await StartIssuerAsync();
        using var client = Connect(directory, issuer, s_expired, "revoked");

        var refusal = await Should.ThrowAsync<KubeConfigException>(() => ListAsync(client));

        refusal.Message.ShouldEndWith("auth-provider: kubectl, which renews the id-token, ended with status 1: log in again");
    }

    private Task<ResourceList<ConfigMap>> ListAsync(ApiClient client) =>
        client.ListAsync(ConfigMap.ResourceKind, new ListOptions { Namespace = Namespace }, Cancellation);

    /// <summary>The user has a file of their own, and the context is not the current one.</summary>
    private ApiClient Connect(TestDirectory directory, WebApplication issuer, string idToken, string refreshToken)
    {
        var clusters = directory.Write("clusters", $$"""
            current-context: other
            contexts: [{name: x, context: {cluster: c, user: u} }]
            clusters:
            - name: c
              cluster: {server: '{{ControlPlane.Server}}', certificate-authority: '{{ControlPlane.CertificateAuthority}}'}
            """);
        var users = directory.Write("users", $$"""
            users:
            - name: u
              user:
                auth-provider:
                  name: oidc
                  config:
                    client-id: kubernetes
                    idp-issuer-url: {{issuer.Urls.Single()}}
                    id-token: '{{idToken}}'
                    refresh-token: {{refreshToken}}
            """);
        var config = KubeConfig.LoadList($"{clusters}:{users}");
        return new ApiClient(ClusterConfiguration.Build(config, "x"));
    }

    private async Task<WebApplication> StartIssuerAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var issuer = builder.Build();
        issuer.Run(async http =>
        {
            var answer = await AnswerAsync(http.Request);
            http.Response.StatusCode = answer.ContainsKey("error") ? StatusCodes.Status400BadRequest : StatusCodes.Status200OK;
            http.Response.ContentType = "application/json";
            await http.Response.WriteAsync(answer.ToJsonString(), http.RequestAborted);
        });
        await issuer.StartAsync(Cancellation);
        return issuer;
    }

    private async Task<JsonObject> AnswerAsync(HttpRequest request)
    {
        if (request.Path == "/.well-known/openid-configuration")
        {
            return new JsonObject { ["token_endpoint"] = $"http://{request.Host}/token" };
        }

        if ((await request.ReadFormAsync(request.HttpContext.RequestAborted))["refresh_token"] != "first")
        {
            return new JsonObject { ["error"] = "invalid_grant" };
        }

        Interlocked.Increment(ref _renewals);
        return new JsonObject { ["access_token"] = "unused", ["id_token"] = ControlPlane.Token, ["refresh_token"] = "second" };
    }
}
