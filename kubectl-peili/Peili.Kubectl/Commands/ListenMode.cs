using System.CommandLine;
using System.Security.Cryptography;
using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Features.LoadedImages.Push;
using Peili.Oci;
using Peili.Shared;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili load --listen</c>: takes the images from pushes.</summary>
/// <param name="Port">Of the loopback; 0 for a free one.</param>
/// <param name="Password">Null if the user has waived it.</param>
/// <param name="BufferSize">In bytes.</param>
/// <param name="Prefix">For names without a host; with a final slash.</param>
internal sealed record ListenMode(int Port, string? Password, long BufferSize, string Prefix)
{
    private const int DefaultPort = 5959;
    private const int MaxPasswordLength = 256;
    private const string DefaultBufferSize = "10Gi";

    private static readonly Option<bool> s_listen = new("--listen")
    {
        Description = "Serve the OCI push API on 127.0.0.1 until Ctrl-C, and load every pushed image. Prints a password for this run.",
    };

    private static readonly Option<int?> s_port = new("--port")
    {
        Description = $"Port for --listen; 0 chooses a free one (default: {DefaultPort}).",
        HelpName = "PORT",
    };

    private static readonly Option<bool> s_noPassword = new("--no-password")
    {
        Description = "With --listen, want no password. Every user of this machine can then load images with your rights.",
    };

    private static readonly Option<string?> s_passwordFile = new("--password-file")
    {
        Description = "With --listen, take the password from the first line of this file, and do not print it.",
        HelpName = "FILE",
    };

    private static readonly Option<string?> s_bufferSize = new("--buffer-size")
    {
        Description = $"With --listen, maximum size of the pushed layers that wait in TMPDIR (default: {DefaultBufferSize}).",
        HelpName = "SIZE",
    };

    public static IReadOnlyList<Option> Options { get; } = [s_listen, s_port, s_noPassword, s_passwordFile, s_bufferSize];

    /// <summary>True if the user has chosen the password, which is then not printed.</summary>
    private bool HasOwnPassword { get; init; }

    /// <summary>Returns null without <c>--listen</c>.</summary>
    /// <exception cref="UsageException">An option is wrong.</exception>
    public static ListenMode? Parse(ParseResult parsed, string? prefix)
    {
        var port = parsed.GetValue(s_port);
        var size = parsed.GetValue(s_bufferSize);
        var waivesPassword = parsed.GetValue(s_noPassword);
        var passwordFile = parsed.GetValue(s_passwordFile);
        if (!parsed.GetValue(s_listen))
        {
            return port is null && size is null && !waivesPassword && passwordFile is null
                ? null
                : throw new UsageException("--port, --password-file, --no-password and --buffer-size need --listen");
        }

        if (port is < 0 or > ushort.MaxValue)
        {
            throw new UsageException($"--port must be between 0 and {ushort.MaxValue}, not {port}");
        }

        if (!Quantity.TryParse(size ?? DefaultBufferSize, out var bytes) || bytes is < 1 or > long.MaxValue)
        {
            throw new UsageException($"--buffer-size must be a size such as 500Mi or 20Gi, not \"{size}\"");
        }

        prefix ??= $"{LoadedImageNames.DefaultDomain}/";
        if (!prefix.EndsWith('/') || ImageReference.ParseOrNull($"{prefix}app") is null)
        {
            throw new UsageException($"with --listen, --as needs a prefix with a final slash, such as {LoadedImageNames.DefaultDomain}/");
        }

        if (waivesPassword && passwordFile is not null)
        {
            throw new UsageException("give either --password-file or --no-password");
        }

        var password = passwordFile is null ? RandomNumberGenerator.GetHexString(32, lowercase: true) : ReadPassword(passwordFile);
        return new ListenMode(port ?? DefaultPort, waivesPassword ? null : password, (long)bytes, prefix)
        {
            HasOwnPassword = passwordFile is not null,
        };
    }

    /// <summary>Serves pushes until the token fires.</summary>
    public async Task RunAsync(Installation installation, LoadOptions options, CancellationToken cancellationToken)
    {
        using var buffer = new PushBuffer(BufferSize, TimeProvider.System);
        await using var loader = new PushLoader(installation, options, buffer, Console.WriteLine, cancellationToken);
        var endpoint = new PushEndpoint(new PushAccess(Password), Prefix, buffer, loader, Console.WriteLine);
        await using var server = await PushServer.StartAsync(Port, endpoint, cancellationToken);

        var address = server.Address;
        var hostPath = $"{address}/quay.io/team/app:1";
        var hostName = new PushPath("quay.io/team/app", PushPath.Manifests, "1").ToName(Prefix, server.Port);
        Console.WriteLine($"""
            listening on {address} for pushes to {installation.Server}, until Ctrl-C
            {DescribeLogin(address)}
            Pods run {address}/app:1 as {Prefix}app:1, and {hostPath} as {hostName}.
            """);
        await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static string ReadPassword(string path)
    {
        try
        {
            var password = File.ReadLines(path).FirstOrDefault("").Trim();
            return password.Length is > 0 and <= MaxPasswordLength
                ? password
                : throw new UsageException($"the first line of --password-file must have 1 to {MaxPasswordLength} characters");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"cannot read --password-file: {failure.Message}");
        }
    }

    private string DescribeLogin(string address)
    {
        if (Password is null)
        {
            return "It wants no password, so every user of this machine can push.";
        }

        var login = $"docker login {address} --username {PushAccess.UserName}";
        return HasOwnPassword
            ? $"Log in first, with the password of your file:\n  {login}"
            : $"Log in first:\n  echo {Password} | {login} --password-stdin";
    }
}
