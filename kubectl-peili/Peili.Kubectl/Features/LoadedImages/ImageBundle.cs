using Peili.Kubectl.Common.Archives;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>The open archives of one <c>load</c>. An archive that cannot be read does not affect the others.</summary>
internal sealed class ImageBundle(LoadReport report, Progress progress) : IDisposable
{
    private readonly List<ImageArchive> _archives = [];
    private readonly List<ArchiveImage> _images = [];

    public IReadOnlyList<ArchiveImage> Images => _images;

    public void Dispose() => _archives.ForEach(archive => archive.Dispose());

    /// <summary>Reads what the user has named: see <see cref="ImageSource"/>.</summary>
    public async Task AddAsync(string source, CancellationToken cancellationToken)
    {
        var label = source == "-" ? "standard input" : source;
        progress.Say($"reading {label}");
        try
        {
            _archives.Add(await ImageSource.OpenAsync(source, cancellationToken));
        }
        catch (Exception failure) when (LoadReport.IsExpected(failure))
        {
            report.Fail(failure.Message);
            return;
        }

        var archive = _archives[^1];
        _images.AddRange(archive.Images);
        foreach (var omission in archive.Omissions)
        {
            if (omission.IsFault)
            {
                report.Fail($"cannot read {omission.Subject} in {label}: {omission.Reason}");
            }
            else
            {
                report.Skip(omission.Subject, omission.Reason);
            }
        }
    }
}
