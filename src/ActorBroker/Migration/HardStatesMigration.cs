using System.Buffers.Binary;
using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Storage;

namespace ActorBroker.Migration;

/// <summary>
/// Moves the replicas' terms and votes into the two files of <see cref="HardStates"/>, from where earlier formats kept them.
/// <code>
/// events.state          beside each log: see LegacyStateFile
/// hard.states           without a copy:  "ABSTATE2" | base end int64 | crc32c uint32 (of these) | events, each with a plain CRC
/// hard.states.damaged   such a file, which its node renamed before it waited for an operator
/// </code>
/// </summary>
/// <remarks>A state that may be damaged is marked as lost, because an older one would let its replica vote twice in a term.</remarks>
internal static class HardStatesMigration
{
    private const int HeaderBytes = 20, HeaderCrcAt = 16;

    private static ReadOnlySpan<byte> Magic => "ABSTATE2"u8;

    public static string SetAsidePathIn(NodeStorage storage) => HardStates.PathIn(storage) + ".damaged";

    public static void Run(NodeStorage storage)
    {
        var files = storage.Files;
        var single = ReadSingleCopy(storage);
        var setAside = files.ReadAll(SetAsidePathIn(storage)) is { } bytes ? Parse(bytes) : null;
        string[] besideLogs = [.. IdsWithStateBesideLog(storage)];
        if (single is null && setAside is null && besideLogs.Length == 0)
        {
            return;
        }

        var hasCopies = files.FileExists(HardStates.PathIn(storage)) || files.FileExists(HardStates.CopyPathIn(storage));
        var old = single ?? (hasCopies ? null : setAside);
        var stored = old is null ? StoredHardStates.Read(storage) : StoredHardStates.Of(storage, old);
        if (setAside is not null)
        {
            stored.MarkLost(setAside);
        }

        List<string> replaced = setAside is null ? [] : [SetAsidePathIn(storage)];
        replaced.AddRange(besideLogs.Where(id => TryAdopt(storage, stored, id)).Select(id => LegacyStateFile.PathOf(storage, id)));
        Store(storage, stored);
        foreach (var path in replaced)
        {
            files.DeleteFile(path);
            files.FlushFolder(Path.GetDirectoryName(path)!);
        }
    }

    /// <returns>Null unless the file is of the old kind. With a damaged header, only the lack of a copy tells that.</returns>
    private static HardStatesFile? ReadSingleCopy(NodeStorage storage)
    {
        if (storage.Files.ReadAll(HardStates.PathIn(storage)) is not { } bytes || HardStatesFile.HasIntactHeader(bytes))
        {
            return null;
        }

        return BaseEndOf(bytes) is not null || !storage.Files.FileExists(HardStates.CopyPathIn(storage)) ? Parse(bytes) : null;
    }

    private static HardStatesFile Parse(byte[] bytes) => HardStatesFile.ReadWithoutGenerations(bytes, HeaderBytes, BaseEndOf(bytes));

    private static long? BaseEndOf(ReadOnlySpan<byte> bytes) => bytes.Length >= HeaderBytes && bytes.StartsWith(Magic)
        && Crc32C.Of(bytes[..HeaderCrcAt]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[HeaderCrcAt..])
            ? BinaryPrimitives.ReadInt64LittleEndian(bytes[Magic.Length..])
            : null;

    private static IEnumerable<string> IdsWithStateBesideLog(NodeStorage storage)
    {
        if (HasState(storage.MetadataFolder))
        {
            yield return NodeStorage.MetadataId;
        }

        foreach (var name in storage.Files.ListFolders(storage.PartitionsFolder))
        {
            var folder = Path.Combine(storage.PartitionsFolder, name);
            if (HasState(folder) && FolderTopic.Read(storage.Files, folder) is { } topic)
            {
                yield return NodeStorage.PersistenceIdOf(name, topic);
            }
        }

        bool HasState(string folder) => storage.Files.FileExists(Path.Combine(folder, LegacyStateFile.Name));
    }

    /// <summary>Takes the state beside a log, unless there is a newer one.</summary>
    /// <returns>False if its file is damaged, and so is kept.</returns>
    private static bool TryAdopt(NodeStorage storage, StoredHardStates stored, string id)
    {
        var isSuperseded = stored.States.ContainsKey(StoredHardStates.KeyOf(id));
        try
        {
            Adopt(LegacyStateFile.Read(storage, id));
            return true;
        }
        catch (LogCorruptException)
        {
            Adopt([StoredHardStates.LostStateOf(id)]);
            return false;
        }

        void Adopt(List<StateEvent> events)
        {
            if (!isSuperseded) events.ForEach(each => StoredHardStates.Apply(stored.States, each));
        }
    }

    /// <summary>The copy comes first, because the other file may still be the only source.</summary>
    private static void Store(NodeStorage storage, StoredHardStates stored)
    {
        var (bytes, _) = HardStatesFile.Write(stored.States.Values.SelectMany(events => events), stored.Generation + 1);
        storage.Files.CreateFolder(storage.MetadataFolder);
        storage.Files.Replace(HardStates.CopyPathIn(storage), bytes);
        storage.Files.Replace(HardStates.PathIn(storage), bytes);

        // The old files are deleted next.
        var written = StoredHardStates.Read(storage);
        Check.That(!written.NeedsRewrite);
        Check.That(written.States.Count == stored.States.Count);
    }
}
