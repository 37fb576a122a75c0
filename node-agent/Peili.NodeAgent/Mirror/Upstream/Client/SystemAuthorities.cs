using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Peili.Containerd;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// The authorities that the node trusts, read from where containerd reads them. They count only for registries: other agents have their
/// own authority.
/// </summary>
internal static partial class SystemAuthorities
{
    private const string FileVariable = "SSL_CERT_FILE";
    private const string DirectoryVariable = "SSL_CERT_DIR";
    private const string Nothing = "/dev/null";
    private const int MaxFileLength = 8 * 1024 * 1024;

    private static readonly string[] s_files =
    [
        "/etc/ssl/certs/ca-certificates.crt",
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem",
        "/etc/pki/tls/cacert.pem",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/ssl/cert.pem",
    ];

    private static readonly string[] s_directories = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

    /// <summary>
    /// Keeps .NET from reading them all when the process first uses TLS, which took a third of the agent's start. From then on it trusts none by itself.
    /// Call it before the process uses TLS.
    /// </summary>
    public static void HideFromRuntime()
    {
        var (file, directory) = (Environment.GetEnvironmentVariable(FileVariable), Environment.GetEnvironmentVariable(DirectoryVariable));
        Set(FileVariable, Nothing);
        Set(DirectoryVariable, Nothing);
        using (var store = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly))
        {
            // .NET looks at the variables once.
            _ = store.Certificates;
        }

        Set(FileVariable, file);
        Set(DirectoryVariable, directory);
    }

    /// <summary>Returns the authorities that may have issued any of these certificates; the caller disposes them.</summary>
    public static List<X509Certificate2> FindIssuers(IEnumerable<X509Certificate2> certificates)
    {
        var files = FindFiles(
            NodeFiles.Node, Environment.GetEnvironmentVariable(FileVariable), Environment.GetEnvironmentVariable(DirectoryVariable));
        return FindIssuers(certificates, files);
    }

    /// <summary>Parsing a whole bundle takes a tenth of a second, so only certificates that contain a wanted name are parsed.</summary>
    internal static List<X509Certificate2> FindIssuers(IEnumerable<X509Certificate2> certificates, IEnumerable<string> files)
    {
        var encoded = files.SelectMany(ReadCertificates).ToList();
        var wanted = new Queue<byte[]>(certificates.Select(certificate => certificate.IssuerName.RawData));
        List<X509Certificate2> issuers = [];
        while (wanted.TryDequeue(out var name))
        {
            foreach (var candidate in encoded.FindAll(bytes => bytes.AsSpan().IndexOf(name) >= 0))
            {
                encoded.Remove(candidate);
                if (TryParse(candidate) is { } issuer)
                {
                    issuers.Add(issuer);
                    wanted.Enqueue(issuer.IssuerName.RawData);
                }
            }
        }

        return issuers;
    }

    /// <summary>
    /// Returns the files of a node's trust store. The agent's own variables count first. Its own bundle counts if the node's is outside
    /// the folders that its pod mounts.
    /// </summary>
    internal static List<string> FindFiles(HostRoot node, string? bundleFile, string? directories)
    {
        var root = s_files.Any(file => Resolve(node, file) is not null) ? node : HostRoot.Own;
        var bundle = string.IsNullOrEmpty(bundleFile)
            ? s_files.Select(name => Resolve(root, name)).FirstOrDefault(path => path is not null)
            : bundleFile;
        var others = string.IsNullOrEmpty(directories)
            ? s_directories.SelectMany(directory => ListFiles(node, directory))
            : directories.Split(':', StringSplitOptions.RemoveEmptyEntries).SelectMany(directory => ListFiles(HostRoot.Own, directory));
        return [.. others.Prepend(bundle).OfType<string>().Distinct(StringComparer.Ordinal)];
    }

    /// <summary>OpenSSL's links within the folder, named by hashes, are the same once more.</summary>
    private static List<string?> ListFiles(HostRoot root, string directory)
    {
        try
        {
            return
            [
                .. new DirectoryInfo(root.At(directory)).EnumerateFiles()
                    .Where(file => file.LinkTarget?.Contains('/') != false)
                    .Select(file => Resolve(root, $"{directory}/{file.Name}")),
            ];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Most systems have only one of the folders.
            return [];
        }
    }

    private static string? Resolve(HostRoot root, string file)
    {
        try
        {
            var path = root.At(file);
            return File.Exists(path) ? path : null;
        }
        catch (IOException)
        {
            // Links in a circle.
            return null;
        }
    }

    private static List<byte[]> ReadCertificates(string file)
    {
        List<byte[]> certificates = [];
        try
        {
            ReadOnlySpan<byte> text = new FileInfo(file).Length <= MaxFileLength ? File.ReadAllBytes(file) : [];
            while (PemEncoding.TryFindUtf8(text, out var fields))
            {
                if (text[fields.Label].SequenceEqual("CERTIFICATE"u8))
                {
                    certificates.Add(Convert.FromBase64String(Encoding.ASCII.GetString(text[fields.Base64Data])));
                }

                text = text[fields.Location.End..];
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // As with containerd, a file that cannot be read trusts nobody.
        }

        return certificates;
    }

    private static X509Certificate2? TryParse(byte[] encoded)
    {
        try
        {
            return X509CertificateLoader.LoadCertificate(encoded);
        }
        catch (CryptographicException)
        {
            // containerd skips such a block too.
            return null;
        }
    }

    private static void Set(string name, string? value) => _ = value is null ? Unset(name) : Set(name, value, overwrite: 1);

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Set(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "unsetenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unset(string name);
}
