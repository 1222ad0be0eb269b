namespace ActorBroker.Objects;

/// <summary>The names that mean the same in every store, and cannot leave its prefix.</summary>
internal static class ObjectNames
{
    public static bool IsValid(string name) =>
        !name.Any(letter => letter == '\\' || char.IsControl(letter)) && !Path.IsPathRooted(name)
        && !name.Split('/').Any(part => part is "" or "." or "..");

    public static string Checked(string name) => IsValid(name) ? name : throw new ArgumentException(
        $"'{name}' is not an object name: it must have no backslash or control character, and no part that is empty, '.' or '..'.");

    /// <summary>What the names below a folder start with.</summary>
    public static string PrefixOf(string folder) => folder.Length == 0 ? "" : $"{Checked(folder.TrimEnd('/'))}/";
}
