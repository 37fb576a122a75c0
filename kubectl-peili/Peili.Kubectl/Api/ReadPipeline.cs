using Peili.Kubernetes.Rest;
using Polly;
using Polly.Retry;

namespace Peili.Kubectl.Api;

/// <summary>What becomes of a read while the API server is in trouble: a person who looks at a cluster does so just then.</summary>
internal static class ReadPipeline
{
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(5);

    public static ResiliencePipeline Instance { get; } = new ResiliencePipelineBuilder { Name = "api-reads" }
        .AddRetry(new RetryStrategyOptions
        {
            ShouldHandle = new PredicateBuilder().Handle<ApiException>(exception => exception.IsTransient),
            MaxRetryAttempts = 3,
            Delay = TimeSpan.FromMilliseconds(200),
            BackoffType = DelayBackoffType.Exponential,
            UseJitter = true,
            DelayGenerator = static retry => ValueTask.FromResult<TimeSpan?>(
                retry.Outcome.Exception is ApiException { RetryAfter: { } asked } ? (asked < s_longest ? asked : s_longest) : null),
        })
        .Build();
}
