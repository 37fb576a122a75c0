using Peili.Containerd.Toml;

namespace Peili.TestSupport.Files;

/// <summary>Reads values whose type the test knows.</summary>
public static class TomlValueExtensions
{
    public static T As<T>(this TomlValue value) => value.ShouldBeOfType<TomlScalar>().Value.ShouldBeOfType<T>();
}
