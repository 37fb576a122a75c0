using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Membership;

/// <summary>Bodies that do not come, with a clock that stands still.</summary>
public sealed class BulkReadingTests(Nodes nodes)
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task A_body_that_does_not_come_is_let_go_after_ten_seconds()
    {
        var request = new StalledRequest(100);
        var handling = (await EndpointAsync()).HandleAsync(request.Http);
        await request.Reading;

        _time.Advance(TimeSpan.FromSeconds(9));
        handling.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromSeconds(1));
        await handling;

        request.IsAborted.ShouldBeTrue();
    }

    [Fact]
    public async Task A_body_that_ends_early_is_let_go()
    {
        var request = new StalledRequest(100);
        var handling = (await EndpointAsync()).HandleAsync(request.Http);
        request.End();
        await handling;

        request.IsAborted.ShouldBeTrue();
    }

    [Fact]
    public async Task Who_goes_away_is_let_go()
    {
        using var gone = new CancellationTokenSource();
        var request = new StalledRequest(100) { RequestAborted = gone.Token };
        var handling = (await EndpointAsync()).HandleAsync(request.Http);
        await request.Reading;
        await gone.CancelAsync();
        await handling;

        request.IsAborted.ShouldBeTrue();
    }

    [Fact]
    public async Task More_than_two_full_bodies_at_once_are_refused_until_there_is_room()
    {
        var endpoint = await EndpointAsync();
        StalledRequest[] full = [From("10.0.0.1", BulkEndpoint.MaxLength), From("10.0.0.2", BulkEndpoint.MaxLength)];
        var handling = full.Select(request => endpoint.HandleAsync(request.Http)).ToArray();
        await Task.WhenAll(full.Select(request => request.Reading));

        var refused = new StalledRequest(1);
        await endpoint.HandleAsync(refused.Http);
        refused.Http.Response.StatusCode.ShouldBe(503);
        refused.IsAborted.ShouldBeFalse();

        full[0].End();
        await handling[0];
        var next = new StalledRequest(1);
        var reading = endpoint.HandleAsync(next.Http);
        await next.Reading;
        next.End();
        full[1].End();
        await Task.WhenAll(reading, handling[1]);
    }

    [Fact]
    public async Task One_source_takes_no_place_of_another()
    {
        var endpoint = await EndpointAsync();
        var greedy = Enumerable.Range(0, BulkPlaces.MaxRequests).Select(_ => From("10.0.0.1", BulkEndpoint.MaxLength / BulkPlaces.MaxRequests)).ToArray();
        var handling = greedy.Select(request => endpoint.HandleAsync(request.Http)).ToArray();
        await Task.WhenAll(greedy.Select(request => request.Reading));

        var refused = From("10.0.0.1", 1);
        await endpoint.HandleAsync(refused.Http);
        refused.Http.Response.StatusCode.ShouldBe(503);
        var other = From("10.0.0.2", BulkEndpoint.MaxLength);
        var reading = endpoint.HandleAsync(other.Http);
        await other.Reading;

        Array.ForEach([.. greedy, other], request => request.End());
        await Task.WhenAll([.. handling, reading]);
        var again = From("10.0.0.1", BulkEndpoint.MaxLength);
        reading = endpoint.HandleAsync(again.Http);
        await again.Reading;
        again.End();
        await reading;
    }

    /// <summary>Without a bound a member that asks and does not read kept the place of its reply for an hour.</summary>
    [Fact]
    public async Task Who_does_not_read_a_reply_loses_the_connection_after_ten_seconds()
    {
        var request = new StalledRequest(1);
        request.Http.Response.Body = request;
        var writing = ProtobufBody.WriteAsync(request.Http, new byte[100], _time);

        _time.Advance(TimeSpan.FromSeconds(9));
        writing.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromSeconds(1));
        await writing;

        request.IsAborted.ShouldBeTrue();
    }

    private static StalledRequest From(string address, int length)
    {
        var request = new StalledRequest(length);
        request.Http.Connection.RemoteIpAddress = IPAddress.Parse(address);
        return request;
    }

    private async Task<BulkEndpoint> EndpointAsync() =>
        new((await nodes.ContractAsync()).Holder.Services.GetRequiredService<ClusterOverlay>(), _time);
}
