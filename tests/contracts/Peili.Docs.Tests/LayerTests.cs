using System.Text.RegularExpressions;
using Peili.Docs.Tests.Support;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>
/// The folders of a program form the layers that docs/architecture.md draws. An unused using is a build error, so the namespaces that a
/// file names are its dependencies.
/// </summary>
public sealed partial class LayerTests
{
    private const string Features = "Features";

    /// <summary>The composition and the commands.</summary>
    private static readonly string[] s_mayNameFeatures = ["Hosting", "Commands"];

    public static TheoryData<string> Programs => ["node-agent/Peili.NodeAgent", "operator/Peili.Operator", "kubectl-peili/Peili.Kubectl"];

    /// <summary>A folder's subfolders are drawn all, or not at all. Those of a program and of its features always are.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    public void The_drawing_names_every_folder_once(string project)
    {
        var root = Checkout.PathOf(project);
        var drawn = new FolderDrawing(project).Folders;
        var parents = drawn.Select(folder => Path.GetDirectoryName(folder)!).Append(Features).Distinct();
        var folders = parents.SelectMany(parent => Directory.GetDirectories(Path.Combine(root, parent)));

        drawn.ShouldBe(folders.Select(path => Path.GetRelativePath(root, path)), ignoreOrder: true);
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public void A_folder_uses_only_folders_that_are_drawn_below_it(string project)
    {
        var drawing = new FolderDrawing(project);

        ReadUses(project).Where(use => !drawing.MayUse(use.File.Folder, use.Folder)).ShouldBeEmpty();
    }

    /// <summary>Independent of the drawing, so that no edit of the page can allow it.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    public void Only_the_composition_and_the_commands_name_a_feature(string project)
    {
        var uses = ReadUses(project).Where(use => TopOf(use.Folder) == Features && TopOf(use.File.Folder) != Features).ToList();

        uses.ShouldNotBeEmpty();
        uses.Where(use => !s_mayNameFeatures.Contains(TopOf(use.File.Folder))).ShouldBeEmpty();
    }

    /// <summary>Otherwise a file could use another folder without naming it.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    public void Every_file_has_the_namespace_of_its_folder(string project) => ReadSources(project)
        .Where(file => !file.Code.Contains($"namespace {Path.GetFileName(project)}.{file.Namespace};", StringComparison.Ordinal))
        .ShouldBeEmpty();

    private static string TopOf(string folder) => folder.Split('/')[0];

    /// <summary>Finds the usings of a folder's namespace, and the types that are written after its last parts.</summary>
    private static List<Use> ReadUses(string project)
    {
        var files = ReadSources(project);
        var byName = files.SelectMany(file => NamesOf(file).Select(name => (Name: name, file.Folder))).ToLookup(entry => entry.Name);
        return
        [
            .. from file in files
               from match in DottedName().Matches(file.Code)
               from name in PrefixesOf(match.Value)
               from entry in byName[name]
               where entry.Folder != file.Folder
               select new Use(file, entry.Folder),
        ];

        IEnumerable<string> NamesOf(SourceFile file)
        {
            var parts = $"{Path.GetFileName(project)}.{file.Namespace}".Split('.');
            var type = Path.GetFileName(file.Path).Split('.', '{')[0];
            return parts.Select((_, start) => $"{string.Join('.', parts[start..])}.{type}").Append($"{string.Join('.', parts)};");
        }

        static IEnumerable<string> PrefixesOf(string name) =>
            name.Index().Where(character => character.Item is '.' or ';').Select(character => name[..character.Index]).Append(name);
    }

    private static List<SourceFile> ReadSources(string project)
    {
        var root = Checkout.PathOf(project);
        return
        [
            .. from folder in Directory.EnumerateDirectories(root)
               from path in Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
               let code = File.ReadLines(path).Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal))
               select new SourceFile(Path.GetRelativePath(root, path), string.Join('\n', code)),
        ];
    }

    [GeneratedRegex(@"(?<![\w.])[A-Z]\w*(?:\.[A-Z]\w*)+;?", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex DottedName();

    private sealed record Use(SourceFile File, string Folder)
    {
        public override string ToString() => $"{File} uses {Folder}";
    }

    private sealed record SourceFile(string Path, string Code)
    {
        public string Folder => System.IO.Path.GetDirectoryName(Path)!;

        public string Namespace => Folder.Replace('/', '.');

        public override string ToString() => Path;
    }
}
