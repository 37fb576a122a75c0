using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.Containerd.Tests.Support;
using Peili.Operator.Loading;
using Peili.Operator.Tests.Support;

namespace Peili.Operator.Tests;

public sealed class LoadedImageControllerTests(SharedControlPlane shared)
{
    [Fact]
    public async Task Without_images_it_is_idle_until_an_agent_reports_outdated_names()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var controller = scene.Services.GetRequiredService<LoadedImageController>();
        var agent = await scene.AddNodeAsync("returning");
        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(() => controller.IsIdle, "the controller is idle");

        agent.Change(each => each.Loading = new LoadingStatus { Version = 7 });

        await Eventually.IsTrueAsync(() => agent.Loading!.Version == 0, "the agent has an empty list");
        await Eventually.IsTrueAsync(() => controller.IsIdle, "the controller is idle again");
    }
}
