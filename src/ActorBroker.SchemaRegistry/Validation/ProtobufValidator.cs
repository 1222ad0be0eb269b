using System.Text.Unicode;
using ActorBroker.Registry.Schemas.Formats;
using Field = ActorBroker.Registry.Validation.ProtobufShape.Field;
using Wire = ActorBroker.Registry.Validation.ProtobufShape.Wire;

namespace ActorBroker.Registry.Validation;

/// <summary>Checks Protobuf's binary encoding. It is stricter than a parser, which skips a field that is undeclared or has another wire
/// type: a record that names its schema was written with it, and almost any message would pass as any other.</summary>
internal sealed class ProtobufValidator : IDataValidator
{
    private const int NumberMax = (1 << 29) - 1, RequiredOnStackMax = 64;
    private readonly MessageIndexes _indexes;
    private readonly Dictionary<string, ProtobufShape> _shapes;
    private readonly ProtobufShape[] _topLevel;

    /// <param name="schema">As it was registered, which decides how messages are numbered.</param>
    /// <param name="resolved">The same with all its imports.</param>
    public ProtobufValidator(ProtobufSchema schema, ProtobufSchema resolved)
    {
        // A record that matches both numberings of nested messages is valid either way.
        (_indexes, schema.Indexes.TrustsRegisteredForm) = (schema.Indexes, true);
        _shapes = ProtobufShape.Of(resolved);
        _topLevel = [.. schema.MainFile.MessageTypes.Select(each => _shapes[$"{ProtobufSchema.ScopeOf(schema.MainFile)}.{each.Name}"])];
    }

    public string? RecordNameOf(in SchemaTag tag) => Select(tag, out _).Name;

    public Mismatch? Validate(in SchemaTag tag, ValidationBudget budget)
    {
        var (message, at) = (Select(tag, out var data), 0);
        return ReadMessage(message, data, ref at, group: 0, depth: 0, budget);
    }

    private static string Describe(Wire wire) => wire switch
    {
        Wire.Varint => "a varint",
        Wire.Fixed64 => "a 64-bit number",
        Wire.Fixed32 => "a 32-bit number",
        Wire.Sized => "length-delimited bytes",
        Wire.GroupStart => "a group",
        Wire.GroupEnd => "the end of a group",
        _ => $"the invalid wire type {(int)wire}",
    };

    /// <param name="message">Null if only the encoding can be checked.</param>
    /// <param name="group">The field number that ends this message, or 0 if it ends with the data.</param>
    private static Mismatch? ReadMessage(
        ProtobufShape? message, ReadOnlySpan<byte> data, ref int at, int group, int depth, ValidationBudget budget)
    {
        if (depth > ValidationBudget.DepthMax) return ValidationBudget.TooDeep();
        var required = message?.Required.Length ?? 0;
        budget.Spend(required);
        var seen = required <= RequiredOnStackMax ? stackalloc bool[required] : new bool[required];
        while (at < data.Length)
        {
            budget.Spend();
            if (!Varints.TryRead(data, ref at, out var tag)) return new(Varints.Describe(data, at), "a field's tag");
            if (tag >> 3 is 0 or > NumberMax) return new("an invalid field number", "a field's tag");
            var (number, wire) = ((int)(tag >> 3), (Wire)(tag & 7));
            if (wire == Wire.GroupEnd && number == group)
            {
                group = 0;
                break;
            }

            var field = message?.Find(number);
            if (field is null && message?.AllowsUndeclared(number, budget) == false) return Undeclared(message, number, wire);
            if (ReadField(field, number, wire, data, ref at, depth, budget) is { } mismatch) return mismatch.In(field?.Name ?? $"{number}");
            if (field is { IsRequired: true }) seen[field.RequiredIndex] = true;
        }

        if (group != 0) return new("no data left", "the end of the group");
        return required > 0 && seen.IndexOf(false) is >= 0 and var missing ? Missing(message!.Required[missing]) : null;
    }

    private static Mismatch Undeclared(ProtobufShape message, int number, Wire wire) =>
        new($"{Describe(wire)} in the undeclared field {number}", $"a field of {message.Name}");

    private static Mismatch Missing(Field field) => new Mismatch("no value", $"the required {field.TypeName}").In(field.Name);

    private static Mismatch? ReadField(
        Field? field, int number, Wire wire, ReadOnlySpan<byte> data, ref int at, int depth, ValidationBudget budget)
    {
        var isPacked = field is not null && field.Wire != wire;
        if (isPacked && (wire != Wire.Sized || !field!.IsRepeated || field.IsMessage)) return new(Describe(wire), field!.TypeName);
        if (wire == Wire.GroupStart) return ReadMessage(field?.Message, data, ref at, number, depth + 1, budget);
        if (wire != Wire.Sized) return ReadNumber(field, wire, data, ref at);

        if (!Varints.TryRead(data, ref at, out var length)) return new(Varints.Describe(data, at), "a length");
        if (length > (ulong)(data.Length - at)) return TooLong(field, length, data.Length - at);
        var value = data.Slice(at, (int)length);
        at += value.Length;
        if (field is null) return null;
        if (field.IsString) return Utf8.IsValid(value) ? null : new("bytes that are not UTF-8", field.TypeName);
        var inner = 0;
        if (field.IsMessage) return ReadMessage(field.Message, value, ref inner, group: 0, depth + 1, budget);
        for (var index = 0; isPacked && inner < value.Length; index++)
        {
            budget.Spend();
            if (ReadNumber(field, field.Wire, value, ref inner) is { } mismatch) return mismatch.At(index);
        }

        return null;
    }

    private static Mismatch TooLong(Field? field, ulong length, int left) =>
        new($"the length {length}, with {Mismatch.Bytes(left)} left", field?.TypeName ?? "bytes");

    private static Mismatch? ReadNumber(Field? field, Wire wire, ReadOnlySpan<byte> data, ref int at)
    {
        if (wire == Wire.Varint)
        {
            return !Varints.TryRead(data, ref at, out var value) ? new(Varints.Describe(data, at), field?.TypeName ?? "a varint")
                : field?.Symbols?.Contains((int)value) == false ? new("an undeclared enum number", field.TypeName) : null;
        }

        if (wire is not (Wire.Fixed32 or Wire.Fixed64)) return new(Describe(wire), "a field");
        var size = wire == Wire.Fixed32 ? sizeof(uint) : sizeof(ulong);
        if (size > data.Length - at) return new(Mismatch.Bytes(data.Length - at) + " left", field?.TypeName ?? Describe(wire));
        at += size;
        return null;
    }

    /// <summary>Reads the message indexes.</summary>
    private ProtobufShape Select(scoped in SchemaTag tag, out ReadOnlySpan<byte> data)
    {
        var indexes = tag.IsInHeader ? tag.HeaderRest : tag.Data;
        var (top, length) = indexes switch
        {
            [0, ..] => (0, 1),
            [2, var index and < 0x80, ..] when index % 2 == 0 => (index / 2, 2),
            _ => (int.MaxValue, 0),
        };
        ProtobufShape message;
        if (top < _topLevel.Length)
        {
            message = _topLevel[top];
        }
        else
        {
            byte[] whole = tag.IsInHeader ? [.. indexes, .. tag.Data] : [.. indexes];
            var bytes = new WireBytes(whole);
            message = _shapes[_indexes.ReadName(bytes)];
            length = whole.Length - bytes.Length;
        }

        if (tag.IsInHeader && length != indexes.Length) throw new FormatException("its header has malformed message indexes");
        data = tag.IsInHeader ? tag.Data : tag.Data[length..];
        return message;
    }
}
