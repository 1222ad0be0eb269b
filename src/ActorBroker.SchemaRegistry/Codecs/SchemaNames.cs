using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Registry.Codecs;

/// <summary>Identifiers that Avro and Protobuf allow, each unique in one scope.</summary>
/// <param name="ignoresStyle">Whether <c>a_b</c> and <c>aB</c> collide, as Protobuf's fields do.</param>
internal sealed class SchemaNames(bool ignoresStyle = false)
{
    private readonly HashSet<string> _taken = [];

    public static string Identifier(string name) =>
        (name is [] or [>= '0' and <= '9', ..] ? "_" : "") + string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));

    public static string Qualified(string name) => name.Length == 0 ? "Row" : string.Join('.', name.Split('.').Select(Identifier));

    /// <summary>Returns a valid, unique field name. If invalid characters must be replaced, a hash of the original name is appended. Unlike
    /// a counter, the hash avoids collisions without depending on the row's other fields.</summary>
    public string Field(string name) => Unique(Identifier(name) is var plain && plain == name
        ? name
        : $"{plain}_{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 2)}");

    public string Unique(string name)
    {
        var free = name;
        for (var i = 2; !_taken.Add(ignoresStyle ? free.Replace("_", "", StringComparison.Ordinal).ToLowerInvariant() : free); i++)
        {
            free = $"{name}_{i}";
        }

        return free;
    }
}
