namespace ActorBroker.Registry.Rows;

/// <summary>The types of the row model. Each names the .NET type of its values; a missing value is null.</summary>
internal enum DataKind
{
    /// <summary>A <see cref="bool"/>.</summary>
    Boolean,

    /// <summary>A <see cref="long"/>, like every integer.</summary>
    Int16,

    /// <inheritdoc cref="Int16"/>
    Int32,

    /// <inheritdoc cref="Int16"/>
    Int64,

    /// <summary>A <see cref="float"/>.</summary>
    Float32,

    /// <summary>A <see cref="double"/>.</summary>
    Float64,

    /// <summary>A <see cref="DecimalValue"/>.</summary>
    Decimal,

    /// <summary>A <see cref="string"/>.</summary>
    String,

    /// <summary>An array of <see cref="byte"/>.</summary>
    Bytes,

    /// <summary>A <see cref="DateOnly"/>.</summary>
    Date,

    /// <summary>A <see cref="TimeSpan"/> since midnight, up to and including 24:00.</summary>
    Time,

    /// <summary>A <see cref="DateTime"/> without a time zone.</summary>
    Timestamp,

    /// <summary>A <see cref="DateTime"/> in UTC.</summary>
    TimestampTz,

    /// <summary>A <see cref="Guid"/>.</summary>
    Uuid,

    /// <summary>A <see cref="string"/> that holds valid JSON. Maps, unions and recursive types are read as JSON too.</summary>
    Json,

    /// <summary>An array of objects, each of the type <see cref="DataType.Item"/>.</summary>
    Array,

    /// <summary>An array of objects, one for each of <see cref="DataType.Fields"/>.</summary>
    Row,
}
