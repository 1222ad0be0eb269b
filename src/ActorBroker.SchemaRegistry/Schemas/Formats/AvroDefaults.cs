using Avro;
using Newtonsoft.Json.Linq;
using Kind = Avro.Schema.Type;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Checks that the defaults of Avro fields have their fields' types. A reader that needs a wrong default fails.</summary>
internal sealed class AvroDefaults(ComparisonBudget effort)
{
    public void Check(RecordSchema record)
    {
        if (record.Fields.Find(field => field.DefaultValue is { } value && !Fits(field.Schema, value)) is not { } wrong) return;
        var remedy = wrong.DefaultValue.Type == JTokenType.Null ? "Make the type a union with \"null\"" : "Change the type";
        throw RegistryException.InvalidSchema(
            $"the default of field {wrong.Name} of {record.Name} is not a valid {wrong.Schema.Name}. {remedy}, or change the default.");
    }

    private bool Fits(Schema schema, JToken value)
    {
        effort.Spend(1 + ((schema as RecordSchema)?.Count ?? 0));
        return schema switch
        {
            UnionSchema union => union.Schemas.Any(branch => Fits(branch, value)),
            ArraySchema array => value is JArray items && items.All(item => Fits(array.ItemSchema, item)),
            MapSchema map => value is JObject entries && entries.PropertyValues().All(item => Fits(map.ValueSchema, item)),
            RecordSchema record => value is JObject row
                && record.Fields.All(field => row[field.Name] is { } given ? Fits(field.Schema, given) : field.DefaultValue is not null),
            EnumSchema symbols => value is JValue { Value: string symbol } && symbols.Contains(symbol),
            { Tag: Kind.Null } => value.Type == JTokenType.Null,
            { Tag: Kind.Boolean } => value.Type == JTokenType.Boolean,
            { Tag: Kind.Int } => value is JValue { Value: long and >= int.MinValue and <= int.MaxValue },
            { Tag: Kind.Long } => value is JValue { Value: long },
            { Tag: Kind.Float or Kind.Double } =>
                value.Type is JTokenType.Integer or JTokenType.Float || value is JValue { Value: "NaN" or "Infinity" or "-Infinity" },

            // The JSON parser turns strings that look like dates into dates.
            _ => value.Type is JTokenType.String or JTokenType.Date,
        };
    }
}
