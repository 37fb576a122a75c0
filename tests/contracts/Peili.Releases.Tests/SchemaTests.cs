using Peili.LocalCluster;
using YamlDotNet.RepresentationModel;

namespace Peili.Releases.Tests;

/// <summary>The custom resources and the chart's values of the last release: each field is still there, and takes what it took.</summary>
public sealed class SchemaTests
{
    public static TheoryData<string> Definitions =>
    [
        .. Directory.GetFiles(Recording.PathOfLast("schemas"), "peili.dev_*.yaml", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Recording.PathOfLast("schemas"), file)),
    ];

    private static Dictionary<string, string[]> LastExamples => Examples(PreviousRelease.Version);

    [Theory]
    [MemberData(nameof(Definitions))]
    public void A_custom_resource_of_the_release_is_one_of_today(string file)
    {
        var before = Read(Recording.PathOfLast("schemas", file))["spec"];
        var today = Read(Checkout.PathOf("crds", "manifests", file))["spec"];

        $"{today["group"]} {today["scope"]} {today["names"]["kind"]} {today["names"]["plural"]}".ShouldBe($"{before["group"]} {before["scope"]} {before["names"]["kind"]} {before["names"]["plural"]}");
        foreach (var version in (YamlSequenceNode)before["versions"])
        {
            var same = ((YamlSequenceNode)today["versions"]).Single(other => other["name"].Equals(version["name"]));
            same["served"].ToString().ShouldBe("true");
            SchemaComparison.Of(version["schema"]["openAPIV3Schema"], same["schema"]["openAPIV3Schema"], LastExamples).ShouldBeEmpty();
        }
    }

    [Fact]
    public void The_charts_values_of_the_release_are_values_of_today() => SchemaComparison.Of(
        Read(Recording.PathOfLast("schemas", "values.schema.json")), Read(Checkout.PathOf("config", "chart", "values.schema.json")), LastExamples).ShouldBeEmpty();

    /// <summary>Examples stand for stored objects, and only those of the last release are matched with today's patterns.</summary>
    [Theory]
    [MemberData(nameof(Recording.Releases), MemberType = typeof(Recording))]
    public void The_last_release_has_every_example_of_an_earlier_one(string release)
    {
        var last = LastExamples.Values;

        Examples(release).Values.ShouldAllBe(values => last.Any(carried => !values.Except(carried).Any()));
    }

    private static Dictionary<string, string[]> Examples(string release) =>
        ((YamlMappingNode)Read(RecordedRelease.PathOf(release, "schemas", "examples.yaml"))).ToDictionary(
            pattern => pattern.Key.ToString(), pattern => ((YamlSequenceNode)pattern.Value).Select(value => value.ToString()).ToArray(), StringComparer.Ordinal);

    private static YamlNode Read(string path)
    {
        var yaml = new YamlStream();
        using var text = File.OpenText(path);
        yaml.Load(text);
        return yaml.Documents[0].RootNode;
    }
}
