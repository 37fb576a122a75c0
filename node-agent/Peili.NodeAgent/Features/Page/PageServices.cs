using Peili.Hosting;
using Peili.NodeAgent.Status.Operations;

namespace Peili.NodeAgent.Features.Page;

/// <summary>The node's web page.</summary>
internal static class PageServices
{
    public static void AddPage(this IServiceCollection services)
    {
        services.AddSingleton<RecentProblems>();
        services.AddAlias<ILoggerProvider, RecentProblems>();
        services.AddSingleton<ImageList>();
        services.AddSingleton<AgentPage>();
        services.AddAlias<IOperationsRoutes, AgentPage>();
    }
}
