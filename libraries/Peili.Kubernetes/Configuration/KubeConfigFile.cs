using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Exceptions;
using k8s.KubeConfigModels;
using Peili.Shared;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Peili.Kubernetes.Configuration;

/// <summary>
/// Reads one kubeconfig file. KubernetesClient's own reader refuses files that kubectl reads (as-user-extra, for one), has no place for proxy-url and tokenFile, and
/// does not say where a mistake is.
/// </summary>
internal static class KubeConfigFile
{
    /// <summary>Above the default, because a kubeconfig can hold the certificates of hundreds of clusters.</summary>
    private const int MaxLength = 16 * 1024 * 1024;

    /// <exception cref="KubeConfigException">It cannot be read, or is no kubeconfig.</exception>
    public static KubeConfig Read(string path)
    {
        try
        {
            return Directory.Exists(path) ? throw new KubeConfigException($"{path}: is a folder: name a kubeconfig in it")
                : Parse(path, BoundedYamlParser.ReadFile(path, MaxLength));
        }
        catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new KubeConfigException($"{path}: there is no such file", exception);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new KubeConfigException($"{path}: this user may not read it: be its owner, or name a copy of your own", exception);
        }
        catch (IOException exception)
        {
            throw new KubeConfigException($"{path}: cannot be read: {exception.Message}", exception);
        }
    }

    /// <param name="path">Where the text is from: paths in it are relative to this file's folder.</param>
    /// <param name="text">YAML, or JSON, which is YAML.</param>
    /// <exception cref="KubeConfigException">It is no kubeconfig.</exception>
    public static KubeConfig Parse(string path, string text)
    {
        var yaml = new YamlStream();
        try
        {
            yaml.Load(new BoundedYamlParser(text));
        }
        catch (YamlException exception)
        {
            var (line, reason) = Explain(exception, text.Split('\n'));
            throw new KubeConfigException($"{path}:{line}: is not YAML: {reason}", exception);
        }

        // kubectl reads the first document, too.
        return yaml.Documents is [{ RootNode: var root }, ..] ? Read(path, new YamlFields(path, "", root)) : new KubeConfig { Source = path };
    }

    /// <summary>The server of a cluster.</summary>
    /// <exception cref="KubeConfigException">Something in it is wrong.</exception>
    public static ClusterConfiguration ReadCluster(YamlFields fields) => new()
    {
        Host = (fields.Address("server", "https", "http") ?? throw fields.Wrong("server", "must be set")).OriginalString,
        TlsServerName = fields.Optional("tls-server-name"),
        SkipTlsVerify = fields.Flag("insecure-skip-tls-verify"),
        CertificateAuthority = fields.PathTo("certificate-authority"),
        CertificateAuthorityData = fields.Data("certificate-authority-data"),
        ProxyUrl = fields.Address("proxy-url", "http", "https", "socks5"),
    };

    /// <summary>Who calls. Of several credentials that one counts that kubectl takes.</summary>
    /// <exception cref="KubeConfigException">Something in it is wrong.</exception>
    public static void ReadUser(YamlFields fields, ClusterConfiguration into, TimeProvider time)
    {
        if (fields.Child("auth-provider") is { } provider)
        {
            throw fields.Wrong("auth-provider", $"{provider.Optional("name")} is of the past: use an exec plugin");
        }

        into.Impersonation = ReadImpersonation(fields);
        if (fields.PathTo("tokenFile") is { } file)
        {
            into.TokenProvider = new TokenFileCredentials(file, time);
        }
        else if (fields.Optional("token")?.Trim() is { Length: > 0 } token)
        {
            into.AccessToken = Credential.IsToken(token) ? token : throw fields.Wrong("token", "must be one word");
        }
        else if (fields.Optional("username") is { } name)
        {
            (into.Username, into.Password) = (name, fields.Optional("password"));
        }
        else if (fields.Child("exec") is { } exec)
        {
            into.TokenProvider = new ExecCredentials(ReadExec(exec), into, time, exec.Place);
            return;
        }

        ReadCertificate(fields, into);
    }

    private static KubeConfig Read(string path, YamlFields fields) => new()
    {
        Source = path,
        CurrentContext = fields.Optional("current-context"),
        Clusters = Named(fields, "clusters", "cluster"),
        Users = Named(fields, "users", "user"),
        Contexts = Named(fields, "contexts", "context"),
    };

    private static Dictionary<string, Func<YamlFields>> Named(YamlFields fields, string list, string content)
    {
        var entries = new Dictionary<string, Func<YamlFields>>(StringComparer.Ordinal);
        foreach (var entry in fields.Children(list))
        {
            // An entry that is empty, as editors and scripts leave them, names nothing.
            if (entry.Optional("name") is { } name)
            {
                entries.TryAdd(name, () => entry.Child(content) ?? throw entry.Wrong(content, "must be set"));
            }
        }

        return entries;
    }

    // What YamlDotNet says of a tab helps nobody to find it, and is told of the line before or after.
    private static (long Line, string Reason) Explain(YamlException exception, string[] lines)
    {
        var line = exception.Start.Line;
        var tab = new[] { line, line + 1, line - 1 }.FirstOrDefault(near => near > 0 && near <= lines.Length && lines[near - 1].TakeWhile(char.IsWhiteSpace).Contains('\t'));
        return tab > 0 ? (tab, "the line begins with a tab, must be spaces") : (line, exception.Message);
    }

    private static void ReadCertificate(YamlFields fields, ClusterConfiguration into)
    {
        if (ReadPem(fields, "client-certificate") is not { } certificate)
        {
            return;
        }

        var key = ReadPem(fields, "client-key") ?? throw fields.Wrong("client-certificate", "is set: client-key must be, too");
        try
        {
            into.ClientCertificate = X509Certificate2.CreateFromPem(certificate, key);
        }
        catch (CryptographicException exception)
        {
            throw fields.Wrong("client-certificate", $"and client-key are no certificate and its key: {exception.Message}", exception);
        }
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

    private static Impersonation? ReadImpersonation(YamlFields fields)
    {
        var (uid, groups, extra) = (fields.Optional("as-uid"), fields.Texts("as-groups"), fields.Child("as-user-extra"));
        if (fields.Optional("as") is not { } user)
        {
            return uid is null && groups.Count == 0 && extra is null ? null : throw fields.Wrong("as", "must be set, with as-uid, as-groups or as-user-extra");
        }

        return new Impersonation
        {
            User = user,
            Uid = uid,
            Groups = groups,
            Extra = extra?.Names.ToDictionary(name => name, extra.Texts) ?? [],
        };
    }

    private static ExternalExecution ReadExec(YamlFields fields)
    {
        if (fields.Optional("interactiveMode") == "Always")
        {
            throw fields.Wrong("interactiveMode", "is Always, and there is no terminal to ask a person: use a plugin that can do without");
        }

        var (command, version) = (fields.Required("command"), fields.Required("apiVersion"));
        return new ExternalExecution
        {
            ApiVersion = ExecCredentials.Versions.Contains(version) ? version : throw fields.Wrong("apiVersion", $"is {version}, must be {string.Join(" or ", ExecCredentials.Versions)}"),
            Command = command.Contains('/', StringComparison.Ordinal) ? fields.PathTo("command") : command,
            Arguments = [.. fields.Texts("args")],
            EnvironmentVariables =
                [.. fields.Children("env").Select(variable => new Dictionary<string, string> { ["name"] = variable.Required("name"), ["value"] = variable.Optional("value") ?? "" })],
            InstallHint = fields.Optional("installHint"),
            ProvideClusterInfo = fields.Flag("provideClusterInfo"),
        };
    }
}
