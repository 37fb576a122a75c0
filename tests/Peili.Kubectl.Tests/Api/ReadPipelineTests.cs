using System.Net;
using k8s.Models;
using Peili.Kubectl.Api;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Tests.Api;

public sealed class ReadPipelineTests
{
    [Theory]
    [InlineData(HttpStatusCode.ServiceUnavailable, 3)]
    [InlineData(HttpStatusCode.TooManyRequests, 3)]
    [InlineData(HttpStatusCode.Forbidden, 1)]
    public async Task A_read_is_tried_again_only_where_that_may_help(HttpStatusCode refusal, int attempts)
    {
        var seen = 0;
        var read = ReadPipeline.Instance.ExecuteAsync(
            _ => ++seen < 3 ? throw new ApiException(new V1Status(), refusal, TimeSpan.FromMilliseconds(1)) : ValueTask.FromResult("read"), TestContext.Current.CancellationToken).AsTask();

        if (attempts > 1)
        {
            (await read).ShouldBe("read");
        }
        else
        {
            await Should.ThrowAsync<ApiException>(read);
        }

        seen.ShouldBe(attempts);
    }
}
