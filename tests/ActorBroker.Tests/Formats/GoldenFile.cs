using System.Reflection;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Tests.Formats;

/// <summary>Collects what the writers produce, and compares it with what the held release wrote for the same input.</summary>
/// <remarks>No switch rewrites a golden file, because only a checkout of that release can produce one.</remarks>
internal sealed class GoldenFile(string name)
{
    private const int RowBytes = 48, RowsMax = 64;

    private readonly List<string> _lines = [];

    public void Add(string label, string text) => _lines.Add($"{label}: {text.Replace("\n", "\\n", StringComparison.Ordinal)}".TrimEnd());

    /// <summary>Rows of zeros are left out, and long content is reduced to its hash.</summary>
    public void Add(string label, byte[] bytes)
    {
        if (bytes.All(each => each is (>= 0x20 and < 0x7F) or 0x0A))
        {
            Add(label, Encoding.ASCII.GetString(bytes));
            return;
        }

        var rows = bytes.Chunk(RowBytes).Index().Where(row => row.Item.Any(each => each != 0))
            .Select(row => $"  {row.Index * RowBytes:x6} {Convert.ToHexStringLower(row.Item)}").ToList();
        Add(label, $"{bytes.Length} bytes");
        _lines.AddRange(rows.Count <= RowsMax ? rows : [$"  SHA-256 {Convert.ToHexStringLower(SHA256.HashData(bytes))}"]);
    }

    /// <summary>Catches a new enum member or optional field, which no fixed input would use.</summary>
    public void AddMembers(params IEnumerable<Type> types)
    {
        foreach (var type in types.Where(type => HeldFormat.Includes(type)))
        {
            var members = type.IsEnum ? Enum.GetNames(type)
                : type.GetProperties().Where(each => each.CanWrite).Select(each => each.Name);
            Add($"members of {type.Name}", string.Join(' ', members.Where(member => HeldFormat.Includes(type, member))
                .Order(StringComparer.Ordinal).Select(member => type.IsEnum ? $"{member}={Enum.Parse(type, member):D}" : member)));
        }
    }

    public void AddConstants(Type type, string nameEnding)
    {
        var values = type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(each => each.IsLiteral && each.Name.EndsWith(nameEnding, StringComparison.Ordinal))
            .Where(each => HeldFormat.Includes(type, each.Name)).Select(each => $"{each.GetRawConstantValue()}");
        Add($"{type.Name}.*{nameEnding}", string.Join(' ', values.Order(StringComparer.Ordinal)));
    }

    public void Verify()
    {
        var path = Path.Combine(AppContext.BaseDirectory, "Formats", "Golden", $"{name}.txt");
        var expected = File.Exists(path) ? File.ReadAllLines(path) : [];
        if (expected.SequenceEqual(_lines)) return;

        var actualPath = Path.Combine(AppContext.BaseDirectory, $"{name}.actual");
        File.WriteAllLines(actualPath, _lines);
        var at = expected.Zip(_lines).TakeWhile(pair => pair.First == pair.Second).Count();
        Assert.Fail($"""
            A stored format differs from that of metadata version {HeldFormat.MetadataVersion}, so a rollback may not read it.
            Gate the change with a ClusterFeature, and list new types and members in HeldFormat.WrittenAfterFinalization.
            Edit the golden file only for a C# name that is not stored.
            Formats/Golden/{name}.txt, line {at + 1}: {expected.ElementAtOrDefault(at)}
            {actualPath}: {_lines.ElementAtOrDefault(at)}
            """);
    }
}
