using System.Text;

namespace Peili.AgentApi.Reports.Coverage;

/// <summary>A request to <c>/copies</c>: could an empty node pull these images from the other nodes in an outage?</summary>
/// <param name="Architecture">The architecture of that node, as OCI names it.</param>
/// <param name="Images">The images, as pods name them.</param>
/// <param name="WithoutNodes">Nodes whose copies do not count.</param>
/// <param name="WithoutZones">Zones whose copies do not count.</param>
internal sealed record CopiesQuery(
    string Architecture, IReadOnlyList<string> Images, IReadOnlyList<string> WithoutNodes, IReadOnlyList<string> WithoutZones)
{
    public const string Path = "/copies";

    /// <summary>Limits the connections that one request opens in a large cluster.</summary>
    public const int MaxImages = 64;

    /// <summary>The longest image name in a request. The longest valid one has 255 characters, a tag and a digest.</summary>
    public const int MaxImageLength = 512;

    /// <summary>The most characters of a request without its images.</summary>
    public const int MaxFixedLength = 5000;

    /// <summary>Agents accept request lines of 8 KiB.</summary>
    private const int MaxLength = 8000;

    /// <summary>True if pods mount the images as volumes.</summary>
    public bool AreVolumes { get; init; }

    /// <summary>Path and query without the images.</summary>
    public string FixedPart => $"{Path}?arch={Uri.EscapeDataString(Architecture)}"
        + (AreVolumes ? Parameter("volumes", "true") : "")
        + string.Concat(WithoutNodes.Select(node => Parameter("without-node", node)))
        + string.Concat(WithoutZones.Select(zone => Parameter("without-zone", zone)));

    /// <summary>Returns true if a node's copies do not count.</summary>
    public bool Excludes(string node, string zone) => WithoutNodes.Contains(node) || WithoutZones.Contains(zone);

    /// <summary>Returns true if an image's name fits into a request.</summary>
    public static bool Fits(string image) => image.Length <= MaxImageLength && Ascii.IsValid(image);

    /// <summary>Splits it into requests that an agent accepts. Every image must pass <see cref="Fits"/>.</summary>
    public IEnumerable<string> ToRequests()
    {
        var start = FixedPart;
        var (request, count) = (new StringBuilder(start), 0);
        foreach (var parameter in Images.Select(image => Parameter("ref", image)))
        {
            if (count == MaxImages || (count > 0 && request.Length + parameter.Length > MaxLength))
            {
                yield return request.ToString();
                (request, count) = (new StringBuilder(start), 0);
            }

            request.Append(parameter);
            count++;
        }

        if (count > 0)
        {
            yield return request.ToString();
        }
    }

    private static string Parameter(string name, string value) => $"&{name}={Uri.EscapeDataString(value)}";
}
