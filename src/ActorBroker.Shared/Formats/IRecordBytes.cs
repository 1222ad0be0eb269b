namespace ActorBroker;

/// <summary>What the formats of this library read from a record. The record's own type is in the log, which is a layer above.</summary>
internal interface IRecordBytes
{
    /// <returns>Empty if it is null.</returns>
    ReadOnlySpan<byte> KeyOrValue(bool isKey);

    /// <returns>False if no header has the name, or the last one's value is null.</returns>
    bool TryGetLastHeader(ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value);
}

/// <summary>A header that has been copied out of its record.</summary>
internal interface IRecordHeader
{
    string Key { get; }

    byte[]? Value { get; }
}
