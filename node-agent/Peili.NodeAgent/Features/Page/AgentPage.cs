using System.Net;
using System.Text.Json;
using Peili.AgentApi.Reports.Status;
using Peili.Containerd;
using Peili.Hosting;
using Peili.Hosting.Pages;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Status.Operations;

namespace Peili.NodeAgent.Features.Page;

/// <summary>The agent's page: its files, and what it shows live.</summary>
internal sealed class AgentPage : IOperationsRoutes
{
    private const int MostTransfers = 100;
    private const int MaxPulls = 20;

    private readonly PageFiles _files = new(typeof(AgentPage).Assembly);
    private readonly StatusReport _status;
    private readonly ImageList _images;
    private readonly ImageStoreWatcher _watcher;
    private readonly NodeHealth _nodeHealth;
    private readonly RecentProblems _problems;
    private readonly HostsKeeper? _hosts;
    private ImageStoreSnapshot? _shown;
    private int _imageChanges;

    public AgentPage(
        StatusReport status,
        ImageList images,
        ImageStoreWatcher watcher,
        NodeHealth nodeHealth,
        RecentProblems problems,
        IHostApplicationLifetime lifetime,
        TimeProvider time,
        HostsKeeper? hosts = null)
    {
        _status = status;
        _watcher = watcher;
        _nodeHealth = nodeHealth;
        _problems = problems;
        _hosts = hosts;
        _images = images;
        Events = new EventStream(Read, lifetime, time);
    }

    public EventStream Events { get; }

    public string Usage => "/ (a page), /events, /images?filter=&after=";

    public RequestDelegate? FindHandler(string? path) => path switch
    {
        "/events" => Events.HandleAsync,
        "/images" => ListImagesAsync,
        _ when _files.Find(path) is { } file => http => PageFiles.SendAsync(http, file),
        _ => null,
    };

    private Task ListImagesAsync(HttpContext http)
    {
        var filter = (string?)http.Request.Query["filter"] ?? string.Empty;
        if (filter.Length > ImageList.MaxFilter)
        {
            var error = $"filter must have at most {ImageList.MaxFilter} characters";
            return OperationsResponses.WriteLineAsync(http, HttpStatusCode.BadRequest, error);
        }

        var after = (string?)http.Request.Query["after"] ?? string.Empty;
        return OperationsResponses.WriteJsonAsync(http, _images.Read(filter, after), PageJson.Default.ImagesReport);
    }

    private PagePart[] Read()
    {
        var status = _status.Read();
        return
        [
            new PagePart("summary", JsonSerializer.SerializeToUtf8Bytes(Summarize(status), PageJson.Default.PageSummary)),
            new PagePart("members", JsonSerializer.SerializeToUtf8Bytes(status.Overlay.Members, PageJson.Default.IReadOnlyListMemberReport)),
            new PagePart("transfers", JsonSerializer.SerializeToUtf8Bytes(Transfers(status), PageJson.Default.PageTransfers)),
            new PagePart("pulls", JsonSerializer.SerializeToUtf8Bytes([.. status.Pulls.Take(MaxPulls)], PageJson.Default.PullReportArray)),
            new PagePart("check", ReadCheck()),
            new PagePart("problems", JsonSerializer.SerializeToUtf8Bytes(_problems.Read(), PageJson.Default.IReadOnlyListProblem)),
        ];
    }

    private byte[] ReadCheck() => _nodeHealth.ReadCheck() is { } report
        ? JsonSerializer.SerializeToUtf8Bytes(report, OperationsJson.Default.CheckReport)
        : "null"u8.ToArray();

    private PageSummary Summarize(AgentStatus status)
    {
        if (_watcher.Current is var current && current != _shown)
        {
            _shown = current;
            _imageChanges++;
        }

        return new PageSummary(
            status with
            {
                Overlay = status.Overlay with { Members = [], BytesSent = 0, Lookups = 0, LookupsHedged = 0 },
                Relay = new RelayStatus(0, 0),
                Active = [],
                Pulls = [],
            },
            _hosts?.State.Step.ToString(),
            _hosts?.State.Reason,
            _imageChanges);
    }

    private static PageTransfers Transfers(AgentStatus status) =>
        new(status.Active.Count, [.. status.Active.OrderByDescending(transfer => transfer.Seconds).Take(MostTransfers)], status.Relay);
}
