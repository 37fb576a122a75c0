namespace Peili.Kubectl.Archives;

/// <summary>An entry of an archive that gives no image.</summary>
/// <param name="Subject">Its name, or else its digest.</param>
/// <param name="Reason">Why it gives none.</param>
/// <param name="IsFault">True for a broken image. False for something else, such as a chart or a signature.</param>
internal sealed record ArchiveOmission(string Subject, string Reason, bool IsFault);
