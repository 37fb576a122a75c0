using System.Security.Cryptography;
using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Tests.Layers;

public sealed class ImageSetLayersTests
{
    private static readonly Digest s_layer = Digest.Of(SHA256.HashData([1]));

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_presumption_lasts_for_its_pull_and_five_minutes()
    {
        var layers = new ImageSetLayers(_time);
        var isPulling = true;
        layers.Presume([s_layer], () => isPulling);

        _time.Advance(TimeSpan.FromHours(3));
        layers.List().ShouldBe([s_layer]);
        isPulling = false;
        _time.Advance(TimeSpan.FromMinutes(4));
        layers.List().ShouldBe([s_layer]);
        _time.Advance(TimeSpan.FromMinutes(1));
        layers.List().ShouldBeEmpty();
    }

    [Fact]
    public void A_layer_that_was_certain_leaves_with_its_set()
    {
        var layers = new ImageSetLayers(_time);
        layers.Presume([s_layer], () => false);

        layers.SetCertain(new HashSet<Digest> { s_layer });
        layers.SetCertain(new HashSet<Digest>());

        layers.List().ShouldBeEmpty();
    }
}
