using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <param name="Id">0 for a truncate event.</param>
internal sealed record ChangeEvent(string Op, int Id, string? Name = null)
{
    public static ChangeEvent Of(JsonNode value)
    {
        var row = value["after"] ?? value["before"];
        return new((string)value["op"]!, (int?)(row?["id"] ?? row?["_id"]) ?? 0, (string?)value["after"]?["name"]);
    }

    public override string ToString() => $"{Op} {Id} {Name}";
}
