using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Registry.Schemas;

/// <summary>The GUIDs of schemas. As in Confluent's registry, a GUID is the MD5 hash of a schema's text and references. So it needs no
/// storage, and an imported schema keeps it.</summary>
internal static class SchemaGuids
{
    private static readonly ConditionalWeakTable<SchemaText, object> Known = [];
    private static readonly ConditionalWeakTable<RegistryState, Dictionary<Guid, int[]>> Indexes = [];

    public static Guid Of(SchemaText text) => (Guid)Known.GetValue(text, static text => Hash(text));

    /// <summary>For a copy of a registry, whose text may be another form of the schema. Call it before the first look-up.</summary>
    public static void Assign(SchemaText text, Guid guid) => Known.AddOrUpdate(text, guid);

    /// <summary>In ascending order. There are several if one schema was imported under several IDs.</summary>
    public static int[] IdsOf(RegistryState state, Guid guid) => Indexes.GetValue(state, Index).GetValueOrDefault(guid, []);

    private static Dictionary<Guid, int[]> Index(RegistryState state) => state.Tokens
        .Where(each => state.Texts.ContainsKey(each.Value))
        .GroupBy(each => Of(state.Texts[each.Value]), each => each.Key)
        .ToDictionary(ids => ids.Key, ids => ids.Order().ToArray());

    private static Guid Hash(SchemaText text)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        hash.AppendData(Encoding.UTF8.GetBytes(text.Schema));
        Span<byte> version = stackalloc byte[sizeof(int)];
        foreach (var reference in text.References)
        {
            hash.AppendData(Encoding.UTF8.GetBytes(reference.Name + reference.Subject));
            BinaryPrimitives.WriteInt32BigEndian(version, reference.Version);
            hash.AppendData(version);
        }

        return new(hash.GetHashAndReset(), bigEndian: true);
    }
}
