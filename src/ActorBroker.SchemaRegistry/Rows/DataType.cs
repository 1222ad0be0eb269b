namespace ActorBroker.Registry.Rows;

/// <summary>The type of a value, independent of any format. Types are compared by structure.</summary>
internal sealed record DataType(DataKind Kind)
{
    public bool IsNullable { get; init; }

    /// <summary>The digits of a decimal; 0 if each value has its own precision and scale.</summary>
    public int Precision { get; private init; }

    /// <summary>The digits after a decimal's point, from 0 to <see cref="Precision"/>.</summary>
    public int Scale { get; private init; }

    /// <summary>The type of an array's items.</summary>
    public DataType? Item { get; private init; }

    /// <summary>The name of a row type, with dots after the parts of its namespace.</summary>
    public string Name { get; init; } = "";

    public IReadOnlyList<DataField> Fields { get; init; } = [];

    public static DataType Of(DataKind kind) => new(kind);

    /// <summary>A scale outside 0 to <paramref name="precision"/>, which few formats support, gives an unconstrained decimal.</summary>
    public static DataType Decimal(int precision, int scale) => scale >= 0 && scale <= precision && precision <= DecimalValue.DigitsMax
        ? new(DataKind.Decimal) { Precision = precision, Scale = scale }
        : new(DataKind.Decimal);

    public static DataType Array(DataType item) => new(DataKind.Array) { Item = item };

    public static DataType Row(string name, params IEnumerable<DataField> fields) =>
        new(DataKind.Row) { Name = name, Fields = [.. fields] };

    public DataType OrNull(bool isNullable = true) => isNullable == IsNullable ? this : this with { IsNullable = isNullable };

    /// <returns>-1 if the row has no such field.</returns>
    public int IndexOf(string field)
    {
        for (var i = 0; i < Fields.Count; i++)
        {
            if (Fields[i].Name == field) return i;
        }

        return -1;
    }

    public bool Equals(DataType? other) => ReferenceEquals(this, other) || (other is not null
        && (Kind, IsNullable, Precision, Scale, Name) == (other.Kind, other.IsNullable, other.Precision, other.Scale, other.Name)
        && Item == other.Item && Fields.SequenceEqual(other.Fields));

    public override int GetHashCode() => HashCode.Combine(Kind, Name, Fields.Count);

    public override string ToString() => Kind switch
    {
        DataKind.Decimal when Precision > 0 => $"decimal({Precision},{Scale})",
        DataKind.Array => $"array<{Item}>",
        DataKind.Row => $"row<{string.Join(", ", Fields.Select(field => $"{field.Name} {field.Type}"))}>",
        _ => Kind.ToString().ToLowerInvariant(),
    } + (IsNullable ? "?" : "");
}

/// <param name="Name">Any text: formats with stricter names store the original beside the adjusted one.</param>
/// <param name="Number">The Protobuf field number, which must survive schema changes; 0 takes the field's position.</param>
internal sealed record DataField(string Name, DataType Type, int Number = 0);

/// <summary>A decoded key or value.</summary>
internal readonly record struct TypedValue(DataType Type, object? Value);
