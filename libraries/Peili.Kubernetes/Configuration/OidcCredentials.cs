using System.Net.Http.Headers;
using k8s.Exceptions;

namespace Peili.Kubernetes.Configuration;

/// <summary>
/// The id-token of the auth-provider oidc. kubectl renews it: a refresh token may work only once, so whoever uses it must also write
/// its successor into the kubeconfig.
/// </summary>
internal sealed class OidcCredentials : ICredentialSource, IDisposable
{
    private readonly SemaphoreSlim _renewing = new(1);
    private readonly KubeConfig _config;
    private readonly string _context;
    private readonly LoginProgram _kubectl;
    private Credential? _current;

    /// <exception cref="KubeConfigException">The context's user has another auth-provider, or an invalid token.</exception>
    public OidcCredentials(KubeConfig config, string context, TimeProvider time)
    {
        _config = config;
        _context = context;
        var provider = ProviderOf(config)!;
        if (provider.Optional("name") is not "oidc" and var name)
        {
            throw provider.Wrong("name", $"is \"{name}\", and only oidc is supported: use an exec plugin");
        }

        _current = CredentialOf(provider);
        _kubectl = new LoginProgram("kubectl", $"{provider.Place}: kubectl, which renews the id-token,", time)
        {
            InstallHint = "Install it, or log in again",
            FailureHint = "log in again",
        };
    }

    public async ValueTask<Credential> GetAsync(Credential? rejected, CancellationToken cancellationToken)
    {
        await _renewing.WaitAsync(cancellationToken);
        try
        {
            if (_current is null || ReferenceEquals(_current, rejected))
            {
                _current = await RenewAsync(cancellationToken);
            }

            return _current;
        }
        finally
        {
            _renewing.Release();
        }
    }

    public void Dispose() => _renewing.Dispose();

    private static Credential? CredentialOf(YamlFields? provider) =>
        provider?.Child("config")?.Token("id-token") is { } token ? new(new AuthenticationHeaderValue("Bearer", token), null) : null;

    /// <summary>Any request makes kubectl renew an expired token.</summary>
    private async Task<Credential> RenewAsync(CancellationToken cancellationToken)
    {
        List<string> arguments = ["get", "--raw=/version", $"--context={_context}"];
        if (_config.Files is [var file])
        {
            // KUBECONFIG cannot name a path that has a colon.
            arguments.Add($"--kubeconfig={file}");
        }

        var variables = new Dictionary<string, string> { ["KUBECONFIG"] = _config.Source };
        await _kubectl.RunAsync(arguments, variables, isInteractive: false, cancellationToken);
        return CredentialOf(ProviderOf(_config.Reload())) ?? throw _kubectl.Failure("has left none in the kubeconfig: log in again");
    }

    private YamlFields? ProviderOf(KubeConfig config) => config.UserOf(_context)?.Child("auth-provider");
}
