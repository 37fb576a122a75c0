using System.Net;
using k8s.Autorest;
using Microsoft.Extensions.Time.Testing;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Tests.Support;
using Peili.TestSupport;

namespace Peili.Kubernetes.Tests.Rest;

/// <summary>Requests to a server that throttles or fails.</summary>
public sealed class RetryTests
{
    private const string Item = """{"metadata":{"name":"a","namespace":"n","resourceVersion":"1"}}""";

    private int _requests;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(429)]
    [InlineData(503)]
    public async Task A_write_waits_for_Retry_After_even_beyond_its_timeout(int code)
    {
        var time = new FakeTimeProvider();
        var sentAt = new List<DateTimeOffset>();
        using var client = Api(request =>
        {
            sentAt.Add(time.GetUtcNow());
            return request == 1 ? FakeApi.Throttle(60, code) : FakeApi.Json(Item);
        }).Client(new ApiClientOptions { TimeProvider = time });

        var write = CreateAsync(client);
        time.Advance(TimeSpan.FromSeconds(59));
        _requests.ShouldBe(1);
        await Eventually.IsTrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(_requests == 1 ? 1 : 0));
                return write.IsCompleted;
            },
            "the write is repeated");

        await write;
        (sentAt[1] - sentAt[0]).ShouldBeGreaterThanOrEqualTo(TimeSpan.FromSeconds(60));
    }

    [Fact]
    public async Task A_throttled_request_is_repeated_ten_times_and_fails_with_the_exception_of_KubernetesClient()
    {
        using var client = Api(_ => FakeApi.Throttle(0)).Client();

        var failure = await Should.ThrowAsync<ApiException>(() => CreateAsync(client));

        (failure.StatusCode, _requests).ShouldBe((HttpStatusCode.TooManyRequests, 11));
        failure.InnerException.ShouldBeOfType<HttpOperationException>();
    }

    [Theory]
    [InlineData(true, 503, 2)]
    [InlineData(true, 403, 1)]
    [InlineData(false, 429, 2)]
    [InlineData(false, 503, 1)]
    public async Task Without_Retry_After_a_request_is_repeated_only_if_that_is_safe_and_may_help(bool isRead, int code, int requests)
    {
        using var client = Api(request => request == 1 ? FakeApi.Refusal(code, "Failed") : FakeApi.Json(Item)).Client();

        var failure = await Record.ExceptionAsync(
            () => isRead ? client.GetAsync(ConfigMap.ResourceKind, new("n", "a"), Cancellation) : (Task)CreateAsync(client));

        (_requests, failure is null).ShouldBe((requests, requests > 1));
    }

    [Fact]
    public async Task A_throttled_page_is_repeated_and_the_earlier_pages_are_kept()
    {
        var api = Api(request => request % 3 == 0
            ? FakeApi.Throttle(0)
            : FakeApi.Json(
                $$$"""{"metadata":{"resourceVersion":"1","continue":"{{{(request < 7 ? request : "")}}}"},"items":[{{{Item}}}]}"""));
        using var client = api.Client();

        (await client.ListAsync(ConfigMap.ResourceKind, new ListOptions(), Cancellation)).Items.Count.ShouldBe(5);

        api.Requests.Select(request => request.RequestUri!.Query.Split("continue=").ElementAtOrDefault(1))
            .ShouldBe([null, "1", "2", "2", "4", "5", "5"]);
    }

    private static Task<ConfigMap> CreateAsync(ApiClient client) =>
        client.CreateAsync(ConfigMap.ResourceKind, ConfigMap.Of("n", "a", "1"), Cancellation);

    private FakeApi Api(Func<int, HttpResponseMessage> respond) => new(_ => Task.FromResult(respond(Interlocked.Increment(ref _requests))));
}
