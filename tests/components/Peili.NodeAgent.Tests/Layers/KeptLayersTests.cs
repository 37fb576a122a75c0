using System.Security.Cryptography;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Tests.Layers;

public sealed class KeptLayersTests
{
    private static readonly Digest s_first = Of(1), s_second = Of(2), s_base = Of(3), s_one = Of(4), s_two = Of(5);

    private readonly KeptLayers _kept = new();

    public KeptLayersTests()
    {
        _kept.SetLabels(s_first, [s_base, s_one]);
        _kept.SetLabels(s_second, [s_base, s_two]);
        _kept.SetSize(s_base, 100);
        _kept.SetSize(s_one, 10);
        _kept.SetSize(s_two, 1);
    }

    [Fact]
    public void A_shared_layer_counts_once_and_until_its_last_manifest_is_gone()
    {
        _kept.SetSize(Of(9), 1000);
        _kept.Bytes.ShouldBe(111);

        _kept.SetSize(s_first, null);
        _kept.Bytes.ShouldBe(101);

        _kept.SetLabels(s_second, [s_two]);
        _kept.Bytes.ShouldBe(1);
        _kept.ListBlobs().ShouldBe([s_second, s_two]);
    }

    [Fact]
    public void A_shared_layer_is_released_from_every_manifest()
    {
        var excess = _kept.SelectExcess(110, new HashSet<Digest>());

        excess.Keys.ShouldBe([s_first, s_second], ignoreOrder: true);
        excess.Values.ShouldAllBe(layers => layers.Single() == s_base);
    }

    [Fact]
    public void Served_layers_are_released_later_and_those_of_ImageSets_last()
    {
        _kept.Touch(s_base);

        Released(110).ShouldBe([s_one]);
        Released(110, preferred: s_one).ShouldBe([s_two]);
        Released(10, preferred: s_one).ShouldBe([s_two, s_base], ignoreOrder: true);
        Released(9, preferred: s_one).Count.ShouldBe(3);
        Released(111).ShouldBeEmpty();
    }

    [Fact]
    public void A_base_layer_is_as_recent_as_the_last_image_that_was_pulled_or_served_on_it()
    {
        _kept.Touch(s_second);

        Released(110).ShouldBe([s_one]);
    }

    [Fact]
    public void Layers_are_as_recent_as_their_pull_however_late_their_size_is_recorded()
    {
        _kept.SetLabels(Of(6), [Of(7), Of(8)]);
        _kept.Touch(s_first);
        _kept.Touch(s_second);
        _kept.SetSize(Of(8), 5);

        Released(115).ShouldBe([Of(8)]);
    }

    [Fact]
    public void Exempt_layers_stay_although_they_exceed_the_allowance() =>
        _kept.SelectExcess(0, new HashSet<Digest>(), exempt: new HashSet<Digest> { s_base, s_one })
            .Values.SelectMany(layers => layers).ShouldBe([s_two]);

    [Fact]
    public void An_image_above_the_budget_goes_before_older_ones()
    {
        var model = Of(6);
        _kept.SetLabels(Of(7), [model]);
        _kept.SetSize(model, 1000);

        _kept.SelectExcess(200, new HashSet<Digest>(), budget: 200).Values.SelectMany(layers => layers).ShouldBe([model]);
    }

    private static Digest Of(byte number) => Digest.Of(SHA256.HashData([number]));

    private HashSet<Digest> Released(long allowance, Digest preferred = default) =>
        [.. _kept.SelectExcess(allowance, new HashSet<Digest> { preferred }).Values.SelectMany(layers => layers)];
}
