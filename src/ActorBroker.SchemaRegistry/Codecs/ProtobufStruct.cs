using System.Text.Json;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Registry.Codecs;

/// <summary><c>google.protobuf.Value</c>, the building block of <c>Struct</c>, as the JSON that it stands for.</summary>
internal static class ProtobufStruct
{
    /// <param name="message">Its six fields are null, number, string, boolean, object and array.</param>
    public static Codec Value(Codec message)
    {
        var fields = message.Type.Fields;
        return message.As(new(DataType.Of(DataKind.Json), Read, Write)) with { WriteNull = output => message.Write(output, Write("null")) };

        object Read(object row) => Array.FindLastIndex((object?[])row, value => value is not null) is > 0 and var at
            ? RowJson.ToJson(fields[at].Type, ((object?[])row)[at])
            : "null";

        object Write(object text)
        {
            var (json, row) = (RowJson.ElementOf((string)text), new object?[fields.Count]);
            var at = json.ValueKind switch
            {
                JsonValueKind.Number => 1,
                JsonValueKind.String => 2,
                JsonValueKind.True or JsonValueKind.False => 3,
                JsonValueKind.Object => 4,
                JsonValueKind.Array => 5,
                _ => 0,
            };
            row[at] = at == 0 ? "NULL_VALUE" : RowJson.Read(fields[at].Type, json, isInput: true);
            return row;
        }
    }
}
