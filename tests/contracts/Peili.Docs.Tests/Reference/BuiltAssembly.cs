using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Peili.LocalCluster;

namespace Peili.Docs.Tests.Reference;

/// <summary>An assembly of the last build, with the comments that the compiler has collected beside it.</summary>
internal sealed partial class BuiltAssembly
{
    private readonly Assembly _assembly;
    private readonly ILookup<string, XElement> _comments;

    public BuiltAssembly(string path)
    {
        _assembly = Assembly.LoadFrom(path);
        _comments = XDocument.Load(Path.ChangeExtension(path, "xml"), LoadOptions.PreserveWhitespace).Descendants("member")
            .ToLookup(member => member.Attribute("name")!.Value, StringComparer.Ordinal);
    }

    public static BuiltAssembly Of(string project, string name)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
        return new BuiltAssembly(Checkout.PathOf("artifacts/dotnet/bin", project, configuration, $"{name}.dll"));
    }

    /// <summary>Returns the public constants of a class, or the members of an enum, in the order of their declaration.</summary>
    /// <exception cref="InvalidOperationException">One of them has no summary.</exception>
    public IReadOnlyList<DeclaredName> ReadNames(string type) =>
    [
        .. _assembly.GetType(type, throwOnError: true)!.GetFields(BindingFlags.Public | BindingFlags.Static)
            .OrderBy(field => field.MetadataToken)
            .Select(field => ReadName(type, field)),
    ];

    private DeclaredName ReadName(string type, FieldInfo field)
    {
        var comment = _comments[$"F:{type.Replace('+', '.')}.{field.Name}"].SingleOrDefault();
        var meaning = ToMarkdown(comment?.Element("summary"));
        if (meaning.Length == 0)
        {
            throw new InvalidOperationException($"{type}.{field.Name} has no summary");
        }

        return new DeclaredName(field.GetRawConstantValue() as string ?? field.Name, meaning, ToMarkdown(comment?.Element("remarks")));
    }

    private static string ToMarkdown(XElement? element) =>
        Blanks().Replace(string.Concat(element?.Nodes().Select(NodeToMarkdown) ?? []), " ").Trim();

    private static string NodeToMarkdown(XNode node) => node switch
    {
        XText text => Markdown.Escape(text.Value),
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        XElement link when link.Attribute("href") is { } target => $"[{link.Value}]({target.Value})",
        _ => throw new InvalidOperationException($"{node} cannot stand in the manual; <c> and <see href> can"),
    };

    [GeneratedRegex(@"\s+", RegexOptions.NonBacktracking)]
    private static partial Regex Blanks();
}
