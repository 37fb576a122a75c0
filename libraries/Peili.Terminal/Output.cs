using System.Text;

namespace Peili.Terminal;

/// <summary>Answers in the form that was asked for.</summary>
public static class Output
{
    /// <summary>Writes one to standard output, and the footnotes of a table to standard error.</summary>
    public static void Write(OutputFormat format, Answer answer)
    {
        Console.Write(Render(format, answer));
        if (format is not (OutputFormat.Json or OutputFormat.Yaml))
        {
            Console.Error.Write(string.Concat(answer.Footnotes.Select(footnote => $"{footnote}\n")));
        }
    }

    /// <summary>One as it is written to standard output.</summary>
    internal static string Render(OutputFormat format, Answer answer)
    {
        switch (format)
        {
            case OutputFormat.Json:
                return Encoding.UTF8.GetString(answer.Json) + "\n";
            case OutputFormat.Yaml:
                return YamlText.FromJson(answer.Json);
            default:
                var report = TextReport.ForStandardOutput(format);
                answer.Write(report);
                return report.ToString();
        }
    }
}
