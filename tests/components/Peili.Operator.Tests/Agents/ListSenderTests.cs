using System.Collections.Concurrent;
using System.Net;
using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Tests.Support;

namespace Peili.Operator.Tests.Agents;

public sealed class ListSenderTests
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);

    private readonly AgentReports _reports = new();
    private readonly LeapingTime _time = new();
    private readonly ConcurrentQueue<string> _sent = [];
    private readonly ListSender<string> _sender;
    private Func<Task> _reply = () => Task.CompletedTask;

    public ListSenderTests()
    {
        _time.Stop();
        var address = new IPEndPoint(IPAddress.Loopback, 1);
        _sender = new ListSender<string>(_reports, node => new(node.Name, address), CallFakeAgentAsync, s_retryInterval, _time);
        Report();
    }

    [Fact]
    public async Task A_list_that_the_agent_has_from_an_earlier_leader_is_not_sent()
    {
        (await SendAsync(version: 1, reported: 1)).ShouldBeNull();

        _sent.ShouldBeEmpty();
        _sender.IsAccepted("a", 1).ShouldBeTrue();
    }

    [Fact]
    public async Task A_list_is_sent_again_only_if_a_later_report_lacks_it()
    {
        _time.Leap(TimeSpan.FromSeconds(1));
        await SendAsync(version: 1, reported: 0);
        _time.Leap(s_retryInterval);
        await SendAsync(version: 1, reported: 0);
        _sent.ShouldBe(["a1"]);

        Report();
        await SendAsync(version: 1, reported: 0);
        _sent.ShouldBe(["a1", "a1"]);
    }

    [Fact]
    public async Task An_earlier_list_is_sent_although_the_last_report_still_has_it()
    {
        await SendAsync(version: 2, reported: 1);
        await SendAsync(version: 1, reported: 1);

        _sent.ShouldBe(["a2", "a1"]);
        _sender.IsAccepted("a", 2).ShouldBeFalse();
    }

    [Fact]
    public async Task A_failed_call_is_retried_after_the_interval()
    {
        _reply = () => throw new AgentUnreachableException("down");
        await SendAsync(version: 1, reported: 0);
        (await SendAsync(version: 1, reported: 0)).ShouldBe(s_retryInterval);
        _sent.ShouldBe(["a1"]);
        _sender.IsAccepted("a", 1).ShouldBeFalse();
        _sender.FailureOf("a")!.Message.ShouldBe("down");

        _reply = () => Task.CompletedTask;
        _time.Leap(s_retryInterval);
        await SendAsync(version: 1, reported: 0);
        _sender.IsAccepted("a", 1).ShouldBeTrue();
        _sender.FailureOf("a").ShouldBeNull();
    }

    [Fact]
    public async Task An_agent_gets_one_call_at_a_time()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var replied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _reply = () => started.TrySetResult() ? replied.Task : Task.CompletedTask;
        var first = SendAsync(version: 1, reported: 0);
        await started.Task;

        (await SendAsync(version: 2, reported: 0)).ShouldBe(TimeSpan.Zero);
        _sent.ShouldBe(["a1"]);

        replied.SetResult();
        await first;
        await SendAsync(version: 2, reported: 0);
        _sent.ShouldBe(["a1", "a2"]);
    }

    private void Report() => _reports.Set("a", new AgentReport { Reply = new StatusReply(), AskedAt = _time.GetUtcNow() });

    private Task<TimeSpan?> SendAsync(ulong version, ulong reported) => _sender.SendAsync(
        [new NodeList<string>(new Node { Metadata = new ObjectMeta { Name = "a" } }, $"a{version}", version, reported)],
        TestContext.Current.CancellationToken);

    private Task CallFakeAgentAsync(AgentEndpoint agent, string list, CancellationToken cancellationToken)
    {
        _sent.Enqueue(list);
        return _reply();
    }
}
