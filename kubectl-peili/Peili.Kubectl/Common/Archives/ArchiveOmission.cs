namespace Peili.Kubectl.Common.Archives;

/// <summary>A file, or an entry of an index, that gives no image.</summary>
/// <param name="Subject">Its path or name, or else its digest.</param>
/// <param name="Reason">Why it gives none.</param>
/// <param name="IsFault">True for a broken image. False for something else, such as a chart or a signature.</param>
internal sealed record ArchiveOmission(string Subject, string Reason, bool IsFault);
