namespace ActorBroker.Messages.Configuration;

/// <summary>Configuration text and its name in error messages.</summary>
/// <param name="Name">The file name as the operator gave it, or the name of the option that supplied the text.</param>
/// <param name="File">Full path; null when the text is not from a file. Includes are found from its folder.</param>
internal sealed record HoconSource(string Name, string Text, string? File = null)
{
    /// <summary>Far more than all settings with their documentation need, so a larger file is not a configuration file.</summary>
    private const int CharactersMax = 256 * 1024;

    /// <summary>Reads UTF-8, or what the file's byte-order mark says.</summary>
    /// <exception cref="HoconException">The file cannot be read, or is no text.</exception>
    public static HoconSource Read(string name, string path)
    {
#pragma warning disable RS0030 // reads a file that the operator names
        if (Directory.Exists(path))
#pragma warning restore RS0030
        {
            throw new HoconException($"{name} cannot be read: it is a folder. Name the file of settings in it.");
        }

        try
        {
#pragma warning disable RS0030 // reads a file that the operator names
            using var reader = new StreamReader(path);
#pragma warning restore RS0030
            var text = new char[CharactersMax + 1];
            var length = reader.ReadBlock(text);
            if (length > CharactersMax || text.AsSpan(0, length).Contains('\0'))
            {
                throw new HoconException(
                    $"{name} cannot be read: it is "
                        + $"{(length > CharactersMax ? $"larger than {CharactersMax / 1024}k" : "not text in UTF-8")}. Is it a file of "
                        + "settings?");
            }

            return new HoconSource(name, new string(text, 0, length).ReplaceLineEndings("\n"), Path.GetFullPath(path));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new HoconException($"{name} cannot be read: {cause.Message}", cause);
        }
    }

    /// <summary><c>broker.hocon line 7</c>; only the name if the source has a single line.</summary>
    public string LocationOf(int at) =>
        Text.Contains('\n', StringComparison.Ordinal) || File is not null ? $"{Name} line {Text.AsSpan(0, at).Count('\n') + 1}" : Name;
}
