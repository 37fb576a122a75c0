using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s;
using k8s.Exceptions;
using k8s.KubeConfigModels;

namespace Peili.Kubernetes.Configuration;

/// <summary>Has KubernetesClient read and resolve the entries of one context, and adds the fields that its models lack.</summary>
internal static class KubeConfigContext
{
    /// <exception cref="KubeConfigException">An entry is invalid.</exception>
    public static ClusterConfiguration Resolve(string? inNamespace, YamlFields clusterFields, YamlFields? userFields, TimeProvider time)
    {
        var cluster = clusterFields.Load("cluster", "tls-server-name", "insecure-skip-tls-verify").Clusters.Single();
        cluster.ClusterEndpoint.Server =
            (clusterFields.Address("server", "https", "http") ?? throw clusterFields.Wrong("server", "must be set")).OriginalString;
        var user = userFields?.Load("user", "token", "username", "password", "exec", "as", "as-groups").Users.Single();
        var exec = user is null ? null : Prepare(user.UserCredentials, userFields!);

        // The package rejects a user without static credentials.
        var hasCredentials = user?.UserCredentials is { Token: not null } or { Password: not null } or { ClientKeyData: not null };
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
        };
        configuration.TokenProvider = userFields?.PathTo("tokenFile") is { } file ? new TokenFileCredentials(file, time)
            : exec is null ? null
            : new ExecCredentials(exec, configuration, time, userFields!.Child("exec")!.Place);
        return configuration;
    }

    /// <summary>Keeps the credential that kubectl would use. Returns the exec plugin, which the package would run at once.</summary>
    private static ExternalExecution? Prepare(UserCredentials user, YamlFields fields)
    {
        if (fields.Child("auth-provider") is { } provider)
        {
            throw fields.Wrong("auth-provider", $"{provider.Optional("name")} is of the past: use an exec plugin");
        }

        var hasTokenFile = fields.Optional("tokenFile") is not null;
        user.Token = !hasTokenFile && user.Token?.Trim() is { Length: > 0 } token
            ? Credential.IsToken(token) ? token : throw fields.Wrong("token", "must be one word")
            : null;
        user.Password = user.UserName is null ? null : user.Password;
        (var exec, user.ExternalExecution) = (user.ExternalExecution, null);
        if (exec is not null && !hasTokenFile && user is { Token: null, UserName: null })
        {
            return Check(exec, fields.Child("exec")!);
        }

        // As data: the package takes no file together with data, and no byte order mark.
        if (ReadPem(fields, "client-certificate") is { } certificate)
        {
            var key = ReadPem(fields, "client-key") ?? throw fields.Wrong("client-certificate", "is set: client-key must be, too");
            try
            {
                X509Certificate2.CreateFromPem(certificate, key).Dispose();
            }
            catch (Exception exception) when (exception is CryptographicException or ArgumentException)
            {
                throw fields.Wrong("client-certificate", $"and client-key are no certificate and its key: {exception.Message}", exception);
            }

            user.ClientCertificateData = Convert.ToBase64String(Encoding.UTF8.GetBytes(certificate));
            user.ClientKeyData = Convert.ToBase64String(Encoding.UTF8.GetBytes(key));
        }

        return null;
    }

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
        if (fields.Optional("interactiveMode") == "Always")
        {
            throw fields.Wrong("interactiveMode", "is Always, and there is no terminal to ask a person: use a plugin that can do without");
        }

        exec.Command = fields.Required("command").Contains('/', StringComparison.Ordinal) ? fields.PathTo("command") : exec.Command;
        return ExecCredentials.Versions.Contains(fields.Required("apiVersion"))
            ? exec
            : throw fields.Wrong("apiVersion", $"is {exec.ApiVersion}, must be {string.Join(" or ", ExecCredentials.Versions)}");
    }
}
