namespace Peili.Kubectl.Common.Api;

/// <summary>An option names another namespace than Peili's. Unlike an <see cref="IOException"/>, this also ends a watch.</summary>
/// <param name="option">The option.</param>
/// <param name="named">The namespace that it names.</param>
/// <param name="actual">The namespace of the installation.</param>
internal sealed class WrongNamespaceException(string option, string named, string actual)
    : Exception($"Peili is installed in namespace {actual}, not in {named}. Leave out {option}, or use {option} {actual}");
