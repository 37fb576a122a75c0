using Peili.LocalCluster;
using YamlDotNet.RepresentationModel;

namespace Peili.Releases.Tests;

/// <summary>The custom resources and the chart's values of a release: each field is still there, and takes what it took.</summary>
public sealed class SchemaTests
{
    public static TheoryData<string, string> Definitions =>
    [
        .. from release in Recording.Releases
           let folder = Recording.PathOf(release.Data, "schemas")
           from file in Directory.GetFiles(folder, "peili.dev_*.yaml", SearchOption.AllDirectories)
           select (release.Data, Path.GetRelativePath(folder, file)),
    ];

    [Theory]
    [MemberData(nameof(Definitions))]
    public void A_custom_resource_of_the_release_is_one_of_today(string release, string file)
    {
        var before = Read(Recording.PathOf(release, "schemas", file))["spec"];
        var today = Read(Checkout.PathOf("crds", "manifests", file))["spec"];

        $"{today["group"]} {today["scope"]} {today["names"]["kind"]} {today["names"]["plural"]}".ShouldBe($"{before["group"]} {before["scope"]} {before["names"]["kind"]} {before["names"]["plural"]}");
        foreach (var version in (YamlSequenceNode)before["versions"])
        {
            var same = ((YamlSequenceNode)today["versions"]).Single(other => other["name"].Equals(version["name"]));
            same["served"].ToString().ShouldBe("true");
            SchemaComparison.Of(version["schema"]["openAPIV3Schema"], same["schema"]["openAPIV3Schema"], Examples(release)).ShouldBeEmpty();
        }
    }

    [Theory]
    [MemberData(nameof(Recording.Releases), MemberType = typeof(Recording))]
    public void The_charts_values_of_the_release_are_values_of_today(string release) => SchemaComparison.Of(
        Read(Recording.PathOf(release, "schemas", "values.schema.json")), Read(Checkout.PathOf("config", "chart", "values.schema.json")), Examples(release)).ShouldBeEmpty();

    private static Dictionary<string, string[]> Examples(string release) =>
        ((YamlMappingNode)Read(Recording.PathOf(release, "schemas", "examples.yaml"))).ToDictionary(
            pattern => pattern.Key.ToString(), pattern => ((YamlSequenceNode)pattern.Value).Select(value => value.ToString()).ToArray(), StringComparer.Ordinal);

    private static YamlNode Read(string path)
    {
        var yaml = new YamlStream();
        using var text = File.OpenText(path);
        yaml.Load(text);
        return yaml.Documents[0].RootNode;
    }
}
