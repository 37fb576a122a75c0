namespace Peili.Operator.Features.LoadedImages;

/// <summary>Why an image or its upload is not admitted.</summary>
internal sealed record LoadRefusal(string Reason, string Message);
