using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Grants;

public sealed class GrantStatisticsTests
{
    [Fact]
    public void A_repository_whose_grants_open_single_images_has_a_grant()
    {
        using var state = new TestDirectory();
        var options = TestOptions.Default with { Upstream = new(), ResolveTags = TagResolution.WhenUpstreamDown, StatePath = state.Path };
        using var store = new GrantStore(new GrantFiles(options, NullLogger<GrantFiles>.Instance), TimeProvider.System);
        store.SetHeld(new HashSet<string>(["reg.test/imported", "reg.test/quiet", "reg.test/closed"], StringComparer.Ordinal), _ => []);
        var image = new GrantedImage { Digest = 1 };
        var id = ByteString.CopyFrom(new byte[CredentialHashes.Length]);
        var expired = new Grant { Id = id, UnusedDays = GrantLists.MaxUnusedDays, Images = { image } };
        store.Merge(store.Get("reg.test/imported").WithImport(image, DateTimeOffset.UtcNow));
        store.Merge(new GrantList { Repository = "reg.test/quiet", Grants = { expired } });
        var statistics = new GrantStatistics(options, store, new PoolGrants(options, updates: null!, TimeProvider.System));
        statistics.MarkAllChecked();

        statistics.Read().ShouldBe(new GrantCounts { Everybody = 1, Credentials = 1, None = 1, WithoutGrant = { "reg.test/closed" } });
    }
}
