using Peili.Overlay.ColdStart;

namespace Peili.Overlay.Tests.ColdStart;

/// <summary>The order in which a child asks possible parents.</summary>
public sealed class SourceSearchTests
{
    /// <summary>Otherwise the tree that the tracker planned is not built.</summary>
    [Fact]
    public void Candidates_are_asked_in_their_order() => TakeAll(new SourceSearch(["a", "b", "c"])).ShouldBe(["a", "b", "c"]);

    /// <summary>Otherwise parents that name each other are asked in a circle.</summary>
    [Fact]
    public void No_node_is_asked_twice()
    {
        var search = new SourceSearch(["a", "b", "a"]);
        search.Next().ShouldBe("a");
        search.Prefer(["b", "c", "a", "c"]);
        TakeAll(search).ShouldBe(["c", "b"]);
        search.Prefer(["a", "b", "c"]);
        search.Next().ShouldBeNull();
    }

    /// <summary>Otherwise the search climbs to the root instead of going down the tree.</summary>
    [Fact]
    public void The_nodes_that_a_full_parent_names_are_asked_first()
    {
        var search = new SourceSearch(["a", "b"]);
        search.Next().ShouldBe("a");
        search.Prefer(["x", "y"]);
        search.Next().ShouldBe("x");
        search.Prefer(["z"]);
        TakeAll(search).ShouldBe(["z", "y", "b"]);
    }

    [Fact]
    public void A_search_ends_after_24_nodes()
    {
        var search = new SourceSearch(Enumerable.Range(0, 60).Select(node => $"node-{node}"));
        TakeAll(search).Count.ShouldBe(24);
        search.Prefer(["other"]);
        search.Next().ShouldBeNull();
    }

    [Fact]
    public void Names_that_differ_in_case_are_different_nodes() => TakeAll(new SourceSearch(["node", "Node"])).ShouldBe(["node", "Node"]);

    private static List<string> TakeAll(SourceSearch search)
    {
        var taken = new List<string>();
        while (search.Next() is { } next)
        {
            taken.Add(next);
        }

        return taken;
    }
}
