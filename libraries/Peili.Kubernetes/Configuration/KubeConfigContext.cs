using System.Net.Security;
using System.Security.Cryptography;
using k8s;
using k8s.Exceptions;
using k8s.KubeConfigModels;

namespace Peili.Kubernetes.Configuration;

/// <summary>Has KubernetesClient read and resolve the entries of one context, and adds the fields that its models lack.</summary>
internal static class KubeConfigContext
{
    private const string ExecExtension = "client.authentication.k8s.io/exec";

    /// <exception cref="KubeConfigException">An entry is invalid.</exception>
    public static ClusterConfiguration Resolve(string? inNamespace, YamlFields clusterFields, YamlFields? userFields, TimeProvider time)
    {
        var cluster = clusterFields.Load("cluster", "tls-server-name", "insecure-skip-tls-verify").Clusters.Single();
        cluster.ClusterEndpoint.Server =
            (clusterFields.Address("server", "https", "http") ?? throw clusterFields.Wrong("server", "must be set")).OriginalString;
        var user = userFields?.Load("user", "token", "username", "password", "exec", "as", "as-groups").Users.Single();
        var exec = user is null ? null : Prepare(user.UserCredentials, userFields!);

        // The package rejects a user without static credentials.
        var hasCredentials = user?.UserCredentials is { Token: not null } or { Password: not null };
        var details = new ContextDetails { Cluster = cluster.Name, User = hasCredentials ? user!.Name : null, Namespace = inNamespace };
        var model = new K8SConfiguration
        {
            Clusters = [cluster],
            Users = user is null ? [] : [user],
            Contexts = [new Context { Name = cluster.Name, ContextDetails = details }],
        };
        var configuration = new ClusterConfiguration(KubernetesClientConfiguration.BuildConfigFromConfigObject(model, cluster.Name))
        {
            CertificateAuthority = clusterFields.PathTo("certificate-authority"),
            CertificateAuthorityData = clusterFields.Data("certificate-authority-data"),
            ProxyUrl = clusterFields.Address("proxy-url", "http", "https", "socks5"),
            Impersonation = user is null ? null : ImpersonationOf(user.UserCredentials, userFields!),
            Username = user?.UserCredentials.UserName, // The package drops a name without a password.
            ClientCertificate = userFields is null || exec is not null ? null : LoadCertificate(userFields),
        };
        if (userFields?.PathTo("tokenFile") is { } file)
        {
            configuration.TokenProvider = new TokenFileCredentials(file, time);
        }
        else if (exec is not null)
        {
            var execFields = userFields!.Child("exec")!;
            var extension = clusterFields.Children("extensions").FirstOrDefault(entry => entry.Optional("name") == ExecExtension);
            configuration.TokenProvider = new ExecCredentials(exec, configuration, time, execFields.Place)
            {
                IsInteractive = IsInteractive(execFields),
                ClusterExtension = extension?.Json("extension"),
            };
        }

        return configuration;
    }

    /// <summary>Keeps the credential that kubectl would use. Returns the exec plugin, which the package would run at once.</summary>
    private static ExternalExecution? Prepare(UserCredentials user, YamlFields fields)
    {
        var hasTokenFile = fields.Optional("tokenFile") is not null;
        user.Token = hasTokenFile ? null : fields.Token("token");
        user.Password = user.UserName is null ? null : user.Password;
        (var exec, user.ExternalExecution) = (user.ExternalExecution, null);
        var hasCertificate = (fields.Optional("client-certificate-data") ?? fields.Optional("client-certificate")) is not null
            && (fields.Optional("client-key-data") ?? fields.Optional("client-key")) is not null;
        var usesExec = exec is not null && !hasTokenFile && !hasCertificate && user is { Token: null, UserName: null };
        return usesExec ? Check(exec!, fields.Child("exec")!) : null;
    }

    private static SslStreamCertificateContext? LoadCertificate(YamlFields fields)
    {
        if (ReadPem(fields, "client-certificate") is not { } chain)
        {
            return null;
        }

        var key = ReadPem(fields, "client-key") ?? throw fields.Wrong("client-certificate", "is set: client-key must be, too");
        try
        {
            return ClientCertificate.Load(chain, key);
        }
        catch (NotSupportedException exception)
        {
            throw fields.Wrong("client-certificate", $"is unsupported: {exception.Message}", exception);
        }
        catch (CryptographicException exception)
        {
            throw fields.Wrong("client-certificate", $"and client-key are no certificate and its key: {exception.Message}", exception);
        }
    }

    private static bool IsInteractive(YamlFields exec) => exec.Optional("interactiveMode") switch
    {
        "Never" => false,
        "Always" when Console.IsInputRedirected =>
            throw exec.Wrong("interactiveMode", "is Always, and standard input is no terminal: run the command in one, without a pipe"),
        _ => !Console.IsInputRedirected,
    };

    /// <summary>What stands there as data, else in the file that is named, as kubectl takes them.</summary>
    private static string? ReadPem(YamlFields fields, string name)
    {
        try
        {
            return fields.Data($"{name}-data") ?? (fields.PathTo(name) is { } path ? File.ReadAllText(path) : null);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw fields.Wrong(name, $"cannot be read: {exception.Message}", exception);
        }
    }

    private static Impersonation? ImpersonationOf(UserCredentials user, YamlFields fields)
    {
        var (uid, extra) = (fields.Optional("as-uid"), fields.Child("as-user-extra"));
        string[] groups = [.. user.ImpersonateGroups ?? []];
        var extras = extra?.Names.ToDictionary(key => key, extra.Texts) ?? [];
        return user.Impersonate is { } name
            ? new Impersonation { User = name, Uid = uid, Groups = groups, Extra = extras }
            : uid is null && groups.Length == 0 && extra is null ? null
            : throw fields.Wrong("as", "must be set, with as-uid, as-groups or as-user-extra");
    }

    private static ExternalExecution Check(ExternalExecution exec, YamlFields fields)
    {
        exec.Command = fields.Required("command").Contains('/', StringComparison.Ordinal) ? fields.PathTo("command") : exec.Command;
        return ExecCredentials.Versions.Contains(fields.Required("apiVersion"))
            ? exec
            : throw fields.Wrong("apiVersion", $"is {exec.ApiVersion}, must be {string.Join(" or ", ExecCredentials.Versions)}");
    }
}
