using System.Runtime.InteropServices;
using System.Text.Json;
using static ActorBroker.Registry.Validation.JsonEvaluation;

namespace ActorBroker.Registry.Validation;

/// <summary>Applies the JSON Schema keywords for objects and arrays.</summary>
internal readonly struct JsonContainerKeywords(JsonEvaluation evaluation, ValidationBudget budget)
{
    private const int RequiredOnStackMax = 256;

    private Mismatch In(Mismatch mismatch, string name) => evaluation.IsTrying ? mismatch : mismatch.In(name);

    private Mismatch At(Mismatch mismatch, int index) => evaluation.IsTrying ? mismatch : mismatch.At(index);

    private Mismatch Missing(string name, JsonRules? rules) => evaluation.IsTrying
        ? Undescribed
        : new Mismatch("no value", $"{Describe(rules?.Types is null or JsonTypes.None ? JsonTypes.All : rules.Types)}, which is required")
            .In(name);

    private ReadOnlySpan<char> NameOf(JsonProperty property)
    {
        var raw = JsonMarshal.GetRawUtf8PropertyName(property);
        budget.Spend(1 + (raw.Length / BytesPerStep));
        return raw.Contains((byte)'\\') ? property.Name : evaluation.Decoded(raw);
    }

    /// <summary>Checks every occurrence of a repeated name, because parsers disagree about which one counts.</summary>
    public Mismatch? CheckObject(JsonRules.ObjectRules rules, JsonElement value, bool[]? evaluated)
    {
        var (required, position) = (rules.Required.Length, 0);
        budget.Spend(required / BytesPerStep);
        var seen = required <= RequiredOnStackMax ? stackalloc bool[required] : new bool[required];
        foreach (var property in value.EnumerateObject())
        {
            var (named, requiredIndex) = rules.Named.TryGetValue(NameOf(property), out var found) ? found : (null, -1);
            if (requiredIndex >= 0) seen[requiredIndex] = true;
            if (CheckProperty(rules, named, property, out var isCovered) is { } mismatch)
            {
                return evaluation.IsTrying ? mismatch : mismatch.In(property.Name);
            }

            if (isCovered && evaluated is not null) evaluated[position] = true;
            position++;
        }

        return seen.IndexOf(false) is >= 0 and var missing ? Missing(rules.Required[missing], rules.Named[rules.Required[missing]].Rules)
            : evaluation.CheckCount(value, position, rules.Length, "properties") ?? CheckDependencies(rules, value, evaluated);
    }

    private Mismatch? CheckProperty(JsonRules.ObjectRules rules, JsonRules? named, JsonProperty property, out bool isCovered)
    {
        isCovered = named is not null;
        if (named is not null && evaluation.Check(named, property.Value) is { } own) return own;
        foreach (var (pattern, matching) in rules.Patterns)
        {
            if (!pattern.Matches(NameOf(property), budget)) continue;
            isCovered = true;
            if (evaluation.Check(matching, property.Value) is { } mismatch) return mismatch;
        }

        if (rules.Names is { } names
            && !evaluation.Matches(names, JsonElement.Parse([(byte)'"', .. JsonMarshal.GetRawUtf8PropertyName(property), (byte)'"'])))
        {
            return evaluation.Fail(property.Value, "a property name that matches propertyNames");
        }

        if (isCovered || rules.Others is null) return null;
        isCovered = true;
        return evaluation.Check(rules.Others, property.Value);
    }

    private Mismatch? CheckDependencies(JsonRules.ObjectRules rules, JsonElement value, bool[]? evaluated)
    {
        foreach (var (name, required, dependent) in rules.Dependencies)
        {
            if (!Has(value, name)) continue;
            foreach (var other in required)
            {
                if (!Has(value, other)) return Missing(other, null);
            }

            if (dependent is not null && evaluation.Check(dependent, value, evaluated) is { } mismatch) return mismatch;
        }

        return null;
    }

    private bool Has(JsonElement value, string name)
    {
        budget.Spend(1 + value.GetPropertyCount());
        return value.TryGetProperty(name, out _);
    }

    public Mismatch? CheckArray(JsonRules.ArrayRules rules, JsonElement value, bool[]? evaluated)
    {
        var (index, contained) = (0, 0);
        foreach (var item in value.EnumerateArray())
        {
            budget.Spend();
            var own = index < rules.First.Length ? rules.First[index] : rules.Others;
            if (own is not null && evaluation.Check(own, item) is { } mismatch) return At(mismatch, index);
            var isContained = rules.Contains is not null && evaluation.Matches(rules.Contains, item);
            contained += isContained ? 1 : 0;
            if (evaluated is not null && (own is not null || isContained)) evaluated[index] = true;
            index++;
        }

        return evaluation.CheckCount(value, index, rules.Length, "items")
            ?? (rules.Contains is null ? null : evaluation.CheckCount(value, contained, rules.Contained, "items that match contains"))
            ?? (rules.IsUnique && index > 1 ? CheckUnique(value) : null);
    }

    /// <summary>Compares only items with equal hashes, because comparing all pairs takes quadratic time.</summary>
    private Mismatch? CheckUnique(JsonElement value)
    {
        var (items, hashes, count) = (new JsonElement[value.GetArrayLength()], new int[value.GetArrayLength()], 0);
        foreach (var item in value.EnumerateArray()) (items[count], hashes[count++]) = (item, HashOf(item));
        Array.Sort(hashes, items);
        for (var i = 1; i < count; i++)
        {
            for (var other = i - 1; other >= 0 && hashes[other] == hashes[i]; other--)
            {
                if (evaluation.AreEqual(items[other], items[i])) return evaluation.Fail(value, "items that are unique");
            }
        }

        return null;
    }

    private int HashOf(JsonElement value)
    {
        evaluation.SpendFor(value);
        var hash = (int)value.ValueKind;
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                foreach (var member in value.EnumerateObject())
                {
                    hash = unchecked(hash + HashCode.Combine(string.GetHashCode(NameOf(member)), HashOf(member.Value)));
                }

                return hash;
            case JsonValueKind.Array:
                foreach (var item in value.EnumerateArray()) hash = HashCode.Combine(hash, HashOf(item));
                return hash;
            default:
                return value.ValueKind == JsonValueKind.String ? string.GetHashCode(value.GetString())
                    : value.ValueKind == JsonValueKind.Number ? new JsonNumber(value).Hash() : hash;
        }
    }

    public Mismatch? CheckUnevaluated(JsonRules rules, JsonElement value, bool[] evaluated)
    {
        var position = 0;
        budget.Spend(evaluated.Length);
        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var property in value.EnumerateObject())
            {
                if (!evaluated[position++] && evaluation.Check(rules, property.Value) is { } mismatch) return In(mismatch, property.Name);
            }

            return null;
        }

        foreach (var item in value.EnumerateArray())
        {
            if (!evaluated[position++] && evaluation.Check(rules, item) is { } mismatch) return At(mismatch, position - 1);
        }

        return null;
    }
}
