using Polly;
using Polly.Retry;

namespace Peili.Kubernetes.Rest;

/// <summary>
/// Retries every request of the operator and the plugin. As in client-go, a throttled request is repeated up to ten times, after the
/// server's Retry-After. A read is also repeated three times after other transient failures.
/// </summary>
internal sealed class RetryPipeline(TimeProvider time)
{
    private const int MaxThrottledRetries = 10;
    private const int MaxReadRetries = 3;

    private static readonly ResiliencePropertyKey<bool> s_isRead = new("read");

    private readonly ResiliencePipeline _pipeline = new ResiliencePipelineBuilder { Name = "api-requests", TimeProvider = time }
        .AddRetry(new RetryStrategyOptions
        {
            ShouldHandle = static attempt => new(attempt.Outcome.Exception is ApiException { IsExpired: false } failure
                && (failure.IsThrottled
                    || (failure.IsTransient && attempt.AttemptNumber < MaxReadRetries
                        && attempt.Context.Properties.GetValue(s_isRead, false)))),
            MaxRetryAttempts = MaxThrottledRetries,
            Delay = TimeSpan.FromMilliseconds(200),
            MaxDelay = TimeSpan.FromSeconds(2),
            BackoffType = DelayBackoffType.Exponential,
            UseJitter = true,
            DelayGenerator = static retry => new((retry.Outcome.Exception as ApiException)?.RetryAfter),
        })
        .Build();

    /// <param name="attempt">Sends the request once.</param>
    /// <param name="isRead">True for a get or a page of a list. A failed watch is its informer's to resume.</param>
    /// <param name="deadline">Bounds all attempts. Waits that the server asks for extend it.</param>
    public async Task<T> ExecuteAsync<T>(Func<Task<T>> attempt, bool isRead, CallDeadline deadline)
    {
        var context = ResilienceContextPool.Shared.Get(deadline.Token);
        context.Properties.Set(s_isRead, isRead);
        try
        {
            return await _pipeline.ExecuteAsync(AttemptAsync, context);
        }
        finally
        {
            ResilienceContextPool.Shared.Return(context);
        }

        async ValueTask<T> AttemptAsync(ResilienceContext _)
        {
            try
            {
                return await attempt();
            }
            catch (ApiException exception) when (exception.RetryAfter is { } wait)
            {
                deadline.Pause();
                deadline.Resume(wait);
                throw;
            }
        }
    }
}
