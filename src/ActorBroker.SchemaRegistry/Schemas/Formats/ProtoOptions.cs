using System.Globalization;
using System.Text;
using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Prints the options of a descriptor, built-in and custom, from their encoded form.</summary>
/// <param name="definitions">The schemas that define the options and their types.</param>
internal sealed class ProtoOptions(params ProtobufSchema[] definitions)
{
    private const int DepthMax = 16;

    public static string Quoted(string text) => $"\"{string.Concat(text.Select(letter => letter is < ' ' or '"' or '\'' or '\\'
        ? $"\\{Convert.ToString(letter, 8).PadLeft(3, '0')}"
        : $"{letter}"))}\"";

    /// <summary>Each option as <c>name = value</c>.</summary>
    /// <exception cref="FormatException">An option is not defined, or cannot be printed.</exception>
    public IEnumerable<string> Of<T>(T? options)
        where T : class =>
        options is null ? [] : Fields($".google.protobuf.{typeof(T).Name}", ProtobufSchema.BytesOf(options), 0)
            .SelectMany(field => field.Values.Select(value => $"{field.Name} = {value}"));

    private IEnumerable<(string Name, string[] Values)> Fields(string message, ReadOnlyMemory<byte> bytes, int depth)
    {
        ProtoText.Limit(depth, DepthMax, "levels in an option");
        foreach (var given in new WireBytes(bytes).Fields().GroupBy(each => (int)each.Number))
        {
            var own = definitions.SelectMany(each => each.Messages.GetValueOrDefault(message).Message?.Fields ?? [])
                .Where(field => field.Number == given.Key).Select(field => (field.Name, Field: field));
            var (name, field) = own.Concat(definitions.Select(each => each.Extensions.GetValueOrDefault((message, given.Key))))
                .FirstOrDefault(each => each.Field is not null);
            if (field is null) throw new FormatException($"option {given.Key} of {message} is not defined");
            yield return (name, [.. given.Select(
                each => each.Value is { } number ? Scalar(field, number) : Sized(field, each.Bytes, depth))]);
        }
    }

    private string Sized(FieldDescriptorProto field, ReadOnlyMemory<byte> bytes, int depth) => field.type switch
    {
        TypeString => Quoted(Encoding.UTF8.GetString(bytes.Span)),
        TypeMessage => $"{{ {string.Join(", ", Fields(field.TypeName, bytes, depth + 1).Select(
            each => $"{each.Name}: {(each.Values is [var one] ? one : $"[{string.Join(", ", each.Values)}]")}"))} }}",
        _ => throw new FormatException($"option {field.Name} is packed or binary"),
    };

    private string Scalar(FieldDescriptorProto field, ulong number) => Convert.ToString(
        field.type switch
        {
            TypeBool => number == 0 ? "false" : "true",
            TypeEnum => definitions.SelectMany(each => each.Enums.GetValueOrDefault(field.TypeName)?.Values ?? [])
                .FirstOrDefault(each => each.Number == (int)number)?.Name ?? $"{(int)number}",
            TypeDouble => BitConverter.UInt64BitsToDouble(number),
            TypeFloat => BitConverter.UInt32BitsToSingle((uint)number),
            TypeSint32 or TypeSint64 => (long)(number >> 1) ^ -(long)(number & 1),
            TypeInt32 or TypeSfixed32 => (int)number,
            TypeInt64 or TypeSfixed64 => (long)number,
            _ => (object)number,
        },
        CultureInfo.InvariantCulture)!;
}
