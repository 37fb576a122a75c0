using System.Globalization;
using System.Text;
using Peili.Containerd.Toml;
using Peili.Containerd.Toml.Parsing;

namespace Peili.Containerd.Hosts;

/// <summary>Puts our hosts into the text of a hosts.toml and takes them out again; every other byte stays as it is.</summary>
/// <remarks>containerd tries hosts in the order of their table headers in the file, so ours go before the first one.</remarks>
internal static class HostsFile
{
    /// <summary>UTF-8 without a byte order mark; invalid bytes are an error, for they could not be written back.</summary>
    public static Encoding Encoding => TomlEncoding.Strict;

    /// <summary>Decodes a file without its byte order marks. Invalid UTF-8 is replaced, as by containerd 1.</summary>
    /// <remarks><see cref="StreamReader"/> skips only one mark. A second would make the next edit disable the owner's hosts.</remarks>
    public static string ReadText(byte[] content) => Encoding.UTF8.GetString(content).TrimStart(SourceText.ByteOrderMark);

    /// <summary><paramref name="text"/> with our hosts around the others.</summary>
    /// <param name="file">Its name, for messages.</param>
    /// <param name="text">The text without ours.</param>
    /// <param name="server">The keys for the last host, if the text has none.</param>
    /// <param name="first">The tables of the hosts that come before the others.</param>
    /// <param name="last">The tables of those that come after them.</param>
    /// <exception cref="InvalidDataException">The text is not TOML.</exception>
    public static string With(string file, string text, string server, string first, string last)
    {
        var kept = HostsDocument.Parse(file, text);
        var at = kept.BeforeFirstHeader(text);

        // containerd 1 ignores a file without any host table.
        var table = first.Length + last.Length == 0 && !kept.HasHostTable ? "[host]\n" : string.Empty;
        return text[..at] + LineEnd(text[..at]) + HostsText.Section(server + first + table) + text[at..] + (last.Length == 0 ? string.Empty : LineEnd(text[at..]) + HostsText.Section(last));
    }

    /// <summary>Whether our part is in a text, whole.</summary>
    public static bool HasSection(string text) => FindSection(text) is not null;

    /// <summary><paramref name="text"/> without our part, and with what we put out of force.</summary>
    public static string Without(string text)
    {
        while (FindSection(text) is { } section)
        {
            text = text.Remove(section.Start, section.Length);
        }

        return text.Contains(HostsText.Off, StringComparison.Ordinal)
            ? string.Join('\n', text.Split('\n').Select(line => line.StartsWith(HostsText.Off, StringComparison.Ordinal) ? line[HostsText.Off.Length..] : line))
            : text;
    }

    /// <summary><paramref name="text"/> with each of our parts edited.</summary>
    public static string EditSections(string text, Func<string, string> edit)
    {
        var edited = new StringBuilder();
        while (FindSection(text) is { } section)
        {
            edited.Append(text, 0, section.Start);
            edited.Append(edit(text.Substring(section.Start, section.Length)));
            text = text[(section.Start + section.Length)..];
        }

        return edited.Append(text).ToString();
    }

    /// <summary>Our parts of a text.</summary>
    public static IEnumerable<string> Sections(string text)
    {
        while (FindSection(text) is { } section)
        {
            yield return text.Substring(section.Start, section.Length);
            text = text[(section.Start + section.Length)..];
        }
    }

    private static string LineEnd(string before) => before.Length == 0 || before.EndsWith('\n') ? string.Empty : "\n";

    private static (int Start, int Length)? FindSection(string text)
    {
        var begin = text.IndexOf(HostsText.Begin, StringComparison.Ordinal);
        var end = begin < 0 ? -1 : text.IndexOf(HostsText.End, begin, StringComparison.Ordinal);
        if (end < 0)
        {
            return null;
        }

        var after = end + HostsText.End.Length;
        var lineEnd = text.AsSpan(after) is var left && left.StartsWith("\r\n") ? 2 : left.StartsWith("\n") ? 1 : 0;
        return (begin, after + lineEnd - begin);
    }

    /// <summary><paramref name="text"/> without the hosts that are ours though our marks are gone, and without marks that are no pair.</summary>
    /// <param name="file">Its name, for messages.</param>
    /// <param name="text">A text without our part.</param>
    /// <param name="written">The hosts that we wrote last.</param>
    /// <exception cref="InvalidDataException">Something of ours is in it, but it is not TOML.</exception>
    public static string WithoutUnmarked(string file, string text, IReadOnlyCollection<string> written)
    {
        // Without the first of our hosts, the owner has replaced the file, and may name the same mirror as we do.
        var first = written.Take(1).Concat(written.Where(HostsWithdrawal.IsClosed));
        if (!first.Append(HostsText.Begin).Append(RegistrySecretFile.HeaderName).Any(sign => text.Contains(sign, StringComparison.Ordinal)))
        {
            return text;
        }

        var document = HostsDocument.Parse(file, text);
        var ours = document.HostsByPosition.Where(host => written.Contains(host) || document.Find(host, "header", RegistrySecretFile.HeaderName) is not null);
        return string.Join('\n', document.Without(ours).Split('\n').Where(line => line.TrimEnd('\r') is not (HostsText.Begin or HostsText.End)));
    }

    /// <summary>A folder can be named <c>host_port_</c> for the registry <c>host:port</c>.</summary>
    public static string RegistryOf(string folder) =>
        folder is [_, _, .., '_'] && folder.LastIndexOf('_', folder.Length - 2) is > 0 and var separator
        && ushort.TryParse(folder.AsSpan((separator + 1)..^1), NumberStyles.None, CultureInfo.InvariantCulture, out _)
            ? $"{folder[..separator]}:{folder[(separator + 1)..^1]}"
            : folder;
}
