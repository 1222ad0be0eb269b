using System.Globalization;

namespace ActorBroker.Partitions.Tiering;

/// <summary>The name of an object of one partition. Later objects sort later, and no name is used twice.</summary>
/// <param name="Epoch">The epoch of the leader that wrote it.</param>
/// <param name="Stamp">Increases within an epoch; roughly the Unix time in milliseconds.</param>
/// <param name="Nonce">Tells apart two runs of a single replica that resumes its epoch with its clock set back.</param>
internal readonly record struct ObjectId(int Epoch, long Stamp, int Nonce)
{
    public static ObjectId Read(BinaryReader reader) => new(reader.Int(), reader.Long(), reader.Int());

    /// <returns>Null if the broker did not write this object.</returns>
    public static ObjectId? Parse(string name) =>
        name[(name.LastIndexOf('/') + 1)..].Split('-') is [{ Length: 8 } first, { Length: 12 } second, { Length: 8 } third]
        && int.TryParse(first, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var epoch)
        && long.TryParse(second, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var stamp)
        && int.TryParse(third, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var nonce)
            ? new ObjectId(epoch, stamp, nonce)
            : null;

    public bool IsBefore(ObjectId other) => (Epoch, Stamp).CompareTo((other.Epoch, other.Stamp)) < 0;

    public void Write(BinaryWriter writer) => writer.Numbers(Epoch, Stamp, Nonce);

    public override string ToString() => $"{Epoch:x8}-{Stamp:x12}-{Nonce:x8}";
}
