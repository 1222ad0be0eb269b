using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Administration.Lineage;

/// <summary>The tool prints a map in the same form as the management API returns it.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, RespectNullableAnnotations = true,
    Converters = [typeof(VertexKindConverter)])]
[JsonSerializable(typeof(LineageMap))]
[JsonSerializable(typeof(RegisteredVersion[]))]
[JsonSerializable(typeof(TopologyReader.Report))]
internal sealed partial class LineageJson : JsonSerializerContext;

internal sealed class VertexKindConverter() : JsonStringEnumConverter<VertexKind>(JsonNamingPolicy.KebabCaseLower);
