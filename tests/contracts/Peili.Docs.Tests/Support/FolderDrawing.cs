namespace Peili.Docs.Tests.Support;

/// <summary>
/// The folders of one program, as a block of docs/architecture.md draws them. The block begins with the project's path. Each later line
/// is a layer and begins with its folders; an indented line is inside the last folder above it.
/// </summary>
internal sealed class FolderDrawing
{
    private const int Indent = 2;

    /// <summary>The number of each folder's line, by its path below the project.</summary>
    private readonly Dictionary<string, int> _lines = new(StringComparer.Ordinal);

    public FolderDrawing(string project)
    {
        var block = Page.Of("docs/architecture.md").Blocks.Single(block => block.Text.StartsWith(project, StringComparison.Ordinal));
        var parents = new List<string>();
        foreach (var (number, line) in block.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Index().Skip(1))
        {
            var depth = (line.Length - line.TrimStart().Length) / Indent - 1;
            var names = line.Split(' ', StringSplitOptions.RemoveEmptyEntries).TakeWhile(word => word.EndsWith('/')).ToList();
            parents.RemoveRange(depth, parents.Count - depth);
            foreach (var name in names)
            {
                _lines.Add(string.Concat(parents) + name.TrimEnd('/'), number);
            }

            parents.Add(names[^1]);
        }
    }

    public IReadOnlyCollection<string> Folders => _lines.Keys;

    /// <summary>Returns false if two folders lie in different drawn folders, and the second one is not drawn below the first.</summary>
    public bool MayUse(string folder, string other)
    {
        var own = folder.Split('/');
        var used = other.Split('/');
        var shared = own.AsSpan().CommonPrefixLength(used);
        if (shared == own.Length || shared == used.Length)
        {
            return true;
        }

        var isDrawn = _lines.TryGetValue(string.Join('/', own[..(shared + 1)]), out var ownLine);
        return !isDrawn || ownLine < _lines[string.Join('/', used[..(shared + 1)])];
    }
}
