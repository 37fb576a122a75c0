using System.Text.RegularExpressions;
using Peili.Docs.Tests.Support;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>
/// The folders of a program form the layers that docs/architecture.md draws. An unused using is a build error, so the namespaces that a
/// file names are its dependencies.
/// </summary>
public sealed class LayerTests
{
    public static TheoryData<string> Programs => ["node-agent/Peili.NodeAgent", "operator/Peili.Operator"];

    [Theory]
    [MemberData(nameof(Programs))]
    public void The_drawing_names_every_folder_once(string project) =>
        ReadLayers(project).SelectMany(layer => layer)
            .ShouldBe(ReadSources(project).Select(file => file.Folder).Distinct(), ignoreOrder: true);

    [Theory]
    [MemberData(nameof(Programs))]
    public void A_folder_uses_only_folders_that_are_drawn_below_it(string project)
    {
        var layers = ReadLayers(project);
        var violations =
            from file in ReadSources(project)
            let own = layers.FindIndex(layer => layer.Contains(file.Folder))
            from other in layers.Take(own + 1).SelectMany(layer => layer)
            where other != file.Folder && Names(file.Code, Path.GetFileName(project), other, file.TypesOf(other))
            select $"{file.Path} uses {other}";

        violations.ShouldBeEmpty();
    }

    /// <summary>Matches a using of the folder's namespace, or one of its types after the folder's name.</summary>
    private static bool Names(string code, string root, string folder, IEnumerable<string> types) =>
        code.Contains($"using {root}.{folder};", StringComparison.Ordinal)
        || (code.Contains($"{folder}.", StringComparison.Ordinal)
            && types.Any(type => Regex.IsMatch(code, $@"(?<![\w.])({root}\.)?{folder}\.{type}\b", default, TimeSpan.FromMinutes(1))));

    /// <summary>The drawing begins with the project's path. Each later line is a layer, and begins with its folders.</summary>
    private static List<string[]> ReadLayers(string project) =>
    [
        .. Page.Of("docs/architecture.md").Blocks.Single(block => block.Text.StartsWith(project, StringComparison.Ordinal)).Text
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries).TakeWhile(word => word.EndsWith('/')))
            .Select(folders => folders.Select(folder => folder.TrimEnd('/')).ToArray()),
    ];

    private static IEnumerable<SourceFile> ReadSources(string project) =>
        from folder in Directory.EnumerateDirectories(Checkout.PathOf(project.Split('/')))
        from path in Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
        let code = File.ReadLines(path).Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal))
        select new SourceFile(path, folder, string.Join('\n', code));

    private sealed record SourceFile(string Path, string FolderPath, string Code)
    {
        public string Folder => System.IO.Path.GetFileName(FolderPath);

        public IEnumerable<string> TypesOf(string sibling) =>
            new DirectoryInfo($"{FolderPath}/../{sibling}").EnumerateFiles("*.cs").Select(file => file.Name.Split('.')[0]);
    }
}
