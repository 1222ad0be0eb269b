namespace ActorBroker.Log;

/// <summary>The validation errors of a batch. They are values, not exceptions, because invalid input is expected.</summary>
internal enum BatchError
{
    /// <summary>Nothing is wrong.</summary>
    None,

    /// <summary>The bytes end before the batch does: it is truncated, or there are no bytes.</summary>
    Incomplete,

    /// <summary>The length field is smaller than the fixed part of a batch.</summary>
    LengthTooSmall,

    /// <summary>The batch, or what it decompresses to, is above the caller's limit.</summary>
    TooLarge,

    /// <summary>Not magic 2. Magic 0 and 1 are the message sets of before 2017.</summary>
    UnknownMagic,

    /// <summary>The bytes after the CRC field do not match it.</summary>
    BadCrc,

    /// <summary>Record count and last offset delta are negative, or do not fit each other.</summary>
    BadRecordCount,

    /// <summary>A control batch where only a producer's batch is allowed.</summary>
    ControlBatch,

    /// <summary>A producer id without a sequence number, or a transactional batch without a producer id.</summary>
    BadSequence,

    /// <summary>The records do not fill the payload exactly, or a length, count or offset inside is impossible.</summary>
    BadRecords,

    /// <summary>The payload is not a whole stream of the codec that the batch names.</summary>
    BadCompression,

    /// <summary>Data follows the compressed stream. Many clients read only the first stream and would silently lose records.</summary>
    BytesAfterStream,

    /// <summary>The decompressed data does not match the stream's checksum or size.</summary>
    WrongContent,

    /// <summary>An LZ4 frame with dependent blocks, which Kafka and its clients do not support (KIP-57).</summary>
    LinkedBlocks,

    /// <summary>A zstd frame whose window exceeds the default limit of decoders.</summary>
    WindowTooLarge,

    /// <summary>The batch names a codec that does not exist.</summary>
    UnknownCodec,

    /// <summary>More bytes follow the batch where exactly one batch is allowed.</summary>
    MoreThanOneBatch,

    /// <summary>A record without a key where keys are required (a compacted topic).</summary>
    MissingKey,

    /// <summary>A record's timestamp is outside the range that the topic accepts.</summary>
    BadTimestamp,
}
