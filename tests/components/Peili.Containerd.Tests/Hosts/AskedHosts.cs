using System.Text.RegularExpressions;
using Grpc.Core;
using Peili.Containerd.Cri;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>What a containerd release asks for an image, by the log of its own ctr, with the resolver of <c>ctr images pull</c>. It runs in a network namespace with no network: nothing is ever connected.</summary>
/// <param name="Requests">The URLs in order, without <c>?ns=</c>, each with its headers that hosts.toml sets.</param>
/// <param name="Log">All that it said.</param>
internal sealed partial record AskedHosts(IReadOnlyList<string> Requests, string Log)
{
    /// <summary>Why it ignored a file, or asked nobody.</summary>
    public string Reason => string.Join('\n', Log.Split('\n').Where(line => line.Contains("decode", StringComparison.Ordinal) || line.StartsWith("ctr:", StringComparison.Ordinal) || line.StartsWith("panic", StringComparison.Ordinal)));

    /// <summary>Whether it ended by a crash that the release number does not tell: of Debian's 1.6 on a key without a value, of published builds of 2.0 to 2.3 on a dotted skip_verify behind other keys.</summary>
    public bool HasCrashed => Log.Contains("panic: unhandled token", StringComparison.Ordinal) || Log.Contains("panic: reflect: reflect.Value.Set using unaddressable value", StringComparison.Ordinal);

    /// <summary>Asks for an image.</summary>
    /// <param name="release"><c>1.6</c>, <c>1.7</c> or <c>2.1</c>.</param>
    /// <param name="hostsDirectory">The folder of <c>--hosts-dir</c>.</param>
    /// <param name="image">The image, by tag or digest.</param>
    public static async Task<AskedHosts> OfAsync(string release, string hostsDirectory, string image)
    {
        ContainerdProcess.SkipUnlessAvailable(release);
        string[] arguments = ["--net", ContainerdProcess.FindProgram("ctr", release)!, "--debug", "content", "fetch-object", "--hosts-dir", hostsDirectory, image];
        var result = await Command.RunAsync("unshare", arguments, "", TestContext.Current.CancellationToken);
        var log = result.Error + result.Output;
        return new AskedHosts([.. Request().Matches(log).Select(Describe)], log);
    }

    /// <summary>Asks for an image by a pull of a daemon that runs already, which takes a tenth of the time.</summary>
    /// <param name="containerd">One that was started by <see cref="ContainerdProcess.StartAloneAsync"/>.</param>
    /// <param name="hostsDirectory">Its certs.d this time.</param>
    /// <param name="image">The image, by tag or digest.</param>
    public static async Task<AskedHosts> OfAsync(ContainerdProcess containerd, string hostsDirectory, string image)
    {
        File.Delete(containerd.HostsDirectory);
        File.CreateSymbolicLink(containerd.HostsDirectory, hostsDirectory);
        var before = new FileInfo(containerd.LogFile).Length;
        using var cri = new CriClient(containerd.Socket);
        var error = await Should.ThrowAsync<RpcException>(() => cri.PullImageAsync(image));
        if (error.StatusCode == StatusCode.Unavailable)
        {
            // It crashed on the file.
            await containerd.RestartAsync();
        }

        using var log = new StreamReader(new FileStream(containerd.LogFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        log.BaseStream.Position = before;
        var text = $"{await log.ReadToEndAsync()}\nctr: {error.Status.Detail}";
        return new AskedHosts([.. Request().Matches(text).Select(Describe)], text);
    }

    private static string Describe(Match match) => string.Join(
        ' ', [match.Groups["url"].Value, .. Header().Matches(match.Value).Select(header => $"{header.Groups["name"].Value}={header.Groups["value"].Value}").Order(StringComparer.Ordinal)]);

    [GeneratedRegex("""^.*msg="do request".* url="?(?<url>[^?" ]*)/manifests/.*$""", RegexOptions.Multiline | RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Request();

    [GeneratedRegex("""request\.header\.(?<name>x-[a-z-]*)="?(?<value>[^" ]*)""", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Header();
}
