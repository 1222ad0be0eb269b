using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Validation;

/// <summary>Applies <see cref="JsonRules"/> to one document. <see cref="JsonContainerKeywords"/> has the keywords for objects and
/// arrays.</summary>
/// <param name="text">Room for the longest string of the document.</param>
internal sealed class JsonEvaluation(ValidationBudget budget, char[] text)
{
    public const int BytesPerStep = 16;

    /// <summary>The result while <see cref="IsTrying"/>.</summary>
    public static readonly Mismatch Undescribed = new("", "");

    /// <summary>A schema can refer to itself without descending into the data.</summary>
    private const int RulesDepthMax = 5 * ValidationBudget.DepthMax;

    private int _depth;

    /// <summary>The dynamic anchors of the resources on the path to the current rules, outermost first.</summary>
    private List<Dictionary<string, JsonRules>>? _scopes;

    /// <summary>An alternative is being tried, so a mismatch needs no description.</summary>
    public bool IsTrying { get; private set; }

    private JsonContainerKeywords Containers => new(this, budget);

    /// <param name="evaluated">Marks the properties or items of the value that a keyword has covered, by position; null if no
    /// <c>unevaluated…</c> keyword needs to know.</param>
    public Mismatch? Check(JsonRules rules, JsonElement value, bool[]? evaluated = null)
    {
        budget.Spend();
        if (!HasType(rules.Types, value)) return IsTrying ? Undescribed : WrongType(rules.Types, value);
        if (++_depth > RulesDepthMax) throw new FormatException($"the schema's references lead more than {RulesDepthMax} levels deep");

        if (rules.DynamicAnchors is { } anchors) (_scopes ??= []).Add(anchors);
        var kind = value.ValueKind;
        var rest = kind == JsonValueKind.Object ? rules.UnevaluatedProperties : kind == JsonValueKind.Array ? rules.UnevaluatedItems : null;
        var covered = rest is null ? evaluated : NewMarks(kind == JsonValueKind.Object ? value.GetPropertyCount() : value.GetArrayLength());
        var mismatch = CheckChoices(rules, value) ?? kind switch
        {
            JsonValueKind.Object when rules.Objects is { } own => Containers.CheckObject(own, value, covered),
            JsonValueKind.Array when rules.Arrays is { } own => Containers.CheckArray(own, value, covered),
            JsonValueKind.String when rules.Strings is { } own => CheckString(own, value),
            JsonValueKind.Number when rules.Numbers is { } own => CheckNumber(own, value),
            _ => null,
        } ?? CheckCombinations(rules, value, covered);
        if (mismatch is null && rest is not null)
        {
            mismatch = Containers.CheckUnevaluated(rest, value, covered!);
            evaluated?.AsSpan().Fill(true);
        }

        if (rules.DynamicAnchors is not null) _scopes!.RemoveAt(_scopes.Count - 1);
        _depth--;
        return mismatch;
    }

    private static JsonTypes TypeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonTypes.Object,
        JsonValueKind.Array => JsonTypes.Array,
        JsonValueKind.String => JsonTypes.String,
        JsonValueKind.Number => JsonTypes.Number,
        JsonValueKind.True or JsonValueKind.False => JsonTypes.Boolean,
        JsonValueKind.Null or JsonValueKind.Undefined => JsonTypes.Null,
    };

    public static string Describe(JsonTypes types) => string.Join(" or ", types.ToString().ToLowerInvariant().Split(", ")
        .Select(type => type switch { "all" => "a value", "null" => type, ['o' or 'a' or 'i', ..] => $"an {type}", _ => $"a {type}" }));

    private static Mismatch WrongType(JsonTypes types, JsonElement value) =>
        new(Describe(TypeOf(value)), types == JsonTypes.None ? "nothing: the schema does not allow it" : Describe(types));

    private bool HasType(JsonTypes types, JsonElement value)
    {
        if ((types & TypeOf(value)) != 0) return true;
        if ((types & JsonTypes.Integer) == 0 || value.ValueKind != JsonValueKind.Number) return false;
        SpendFor(value);
        return JsonNumber.IsInteger(value);
    }

    public void SpendFor(JsonElement value) => budget.Spend(1 + (JsonMarshal.GetRawUtf8Value(value).Length / BytesPerStep));

    private bool[] NewMarks(int count)
    {
        budget.Spend(count / BytesPerStep);
        return new bool[count];
    }

    public Mismatch Fail(JsonElement value, string expected) => IsTrying ? Undescribed : new(Describe(TypeOf(value)), expected);

    /// <summary>Whether the value matches. Only then does it add to <paramref name="evaluated"/>.</summary>
    public bool Matches(JsonRules rules, JsonElement value, bool[]? evaluated = null)
    {
        var (wasTrying, covered) = (IsTrying, evaluated is null ? null : NewMarks(evaluated.Length));
        IsTrying = true;
        var matches = Check(rules, value, covered) is null;
        IsTrying = wasTrying;
        for (var i = 0; matches && i < covered?.Length; i++) evaluated![i] |= covered[i];
        return matches;
    }

    private Mismatch? CheckChoices(JsonRules rules, JsonElement value)
    {
        foreach (var choices in rules.Choices)
        {
            var isListed = false;
            for (var i = 0; i < choices.Length && !isListed; i++) isListed = AreEqual(choices[i], value);
            if (isListed) continue;
            return IsTrying ? Undescribed : NotListed(choices, value);
        }

        return null;
    }

    private static Mismatch NotListed(JsonElement[] choices, JsonElement value) => new(
        $"{Describe(TypeOf(value))} that is not listed",
        $"one of [{Mismatch.List(choices.Select(each => each.GetRawText()))}]");

    public bool AreEqual(JsonElement first, JsonElement second)
    {
        SpendFor(second);
        return first.ValueKind == second.ValueKind && (first.ValueKind == JsonValueKind.Number
            ? NumberOf(first).CompareTo(new(second)) == 0
            : JsonElement.DeepEquals(first, second));
    }

    private Mismatch? CheckCombinations(JsonRules rules, JsonElement value, bool[]? evaluated)
    {
        foreach (var part in rules.AllOf)
        {
            if (Check(part, value, evaluated) is { } mismatch) return mismatch;
        }

        if (rules.Dynamic is var (reference, target) && Check(Resolve(reference, target), value, evaluated) is { } broken) return broken;
        if (rules.AnyOf is { } any && CountMatches(any, value, evaluated, enough: evaluated is null ? 1 : any.Length) == 0)
        {
            return NoAlternative(any, value);
        }

        if (rules.OneOf is { } one && CountMatches(one, value, evaluated, enough: 2) is not 1 and var count)
        {
            return count == 0 ? NoAlternative(one, value) : Fail(value, "a match with only one alternative of oneOf");
        }

        if (rules.Not is { } not && Matches(not, value)) return Fail(value, "a value that does not match the schema in \"not\"");
        return rules.Condition is var (condition, then, otherwise) && (Matches(condition, value, evaluated) ? then : otherwise) is { } next
            ? Check(next, value, evaluated)
            : null;
    }

    private JsonRules Resolve(DynamicReference reference, JsonRules? target)
    {
        for (var i = 0; reference.Anchor is { } anchor && i < _scopes?.Count; i++)
        {
            budget.Spend(1 + (anchor.Length / BytesPerStep));
            if (_scopes[i].TryGetValue(anchor, out var outermost)) return outermost;
        }

        return target ?? throw new FormatException($"the schema's {Mismatch.Printable(reference.Text)} cannot be resolved");
    }

    private int CountMatches(JsonRules[] alternatives, JsonElement value, bool[]? evaluated, int enough)
    {
        var count = 0;
        for (var i = 0; i < alternatives.Length && count < enough; i++) count += Matches(alternatives[i], value, evaluated) ? 1 : 0;
        return count;
    }

    /// <summary>If only one alternative has the value's type, as in a nullable object, its mismatch is the useful one.</summary>
    private Mismatch NoAlternative(JsonRules[] alternatives, JsonElement value)
    {
        if (IsTrying) return Undescribed;
        var type = TypeOf(value) is var own && own == JsonTypes.Number ? own | JsonTypes.Integer : own;
        return Array.FindAll(alternatives, each => (TypesOf(each) & type) != 0) switch
        {
            [] => WrongType(alternatives.Aggregate(JsonTypes.None, (all, each) => all | TypesOf(each)), value),
            [var only] when Check(only, value) is { } mismatch => mismatch,
            _ => Fail(value, $"a match with one of the {alternatives.Length} alternatives"),
        };

        static JsonTypes TypesOf(JsonRules rules) => rules is { Types: JsonTypes.All, AllOf: [var target] } ? target.Types : rules.Types;
    }

    private Mismatch? CheckNumber(JsonRules.NumberRules rules, JsonElement value)
    {
        var number = NumberOf(value);
        return rules.Above is { } above && number.CompareTo(NumberOf(above)) <= 0 ? Beyond("a number above", above)
            : rules.Below is { } below && number.CompareTo(NumberOf(below)) >= 0 ? Beyond("a number below", below)
            : rules.Minimum is { } minimum && number.CompareTo(NumberOf(minimum)) < 0 ? Beyond("a number of at least", minimum)
            : rules.Maximum is { } maximum && number.CompareTo(NumberOf(maximum)) > 0 ? Beyond("a number of at most", maximum)
            : rules.MultipleOf is { } divisor && !number.IsMultipleOf(NumberOf(divisor), budget) ? Beyond("a multiple of", divisor)
            : null;

        Mismatch Beyond(string expected, JsonElement limit) =>
            IsTrying ? Undescribed : Fail(value, $"{expected} {Mismatch.Printable(limit.GetRawText())}");
    }

    private JsonNumber NumberOf(JsonElement number)
    {
        SpendFor(number);
        return new(number);
    }

    private Mismatch? CheckString(JsonRules.StringRules rules, JsonElement value)
    {
        var raw = JsonMarshal.GetRawUtf8Value(value)[1..^1];
        var characters = raw.Contains((byte)'\\') ? value.GetString() : Decoded(raw);
        budget.Spend(raw.Length / BytesPerStep);

        // The length counts code points. A string with as many characters as bytes is ASCII.
        var length = characters.Length;
        for (var i = 0; characters.Length != raw.Length && i < characters.Length; i++) length -= char.IsLowSurrogate(characters[i]) ? 1 : 0;
        if (CheckCount(value, length, rules.Length, "characters") is { } mismatch) return mismatch;
        return rules.Pattern?.Matches(characters, budget) == false ? Fail(value, $"a match with the pattern {rules.Pattern.Source}") : null;
    }

    /// <summary>Valid until the next call.</summary>
    public ReadOnlySpan<char> Decoded(ReadOnlySpan<byte> utf8) => text.AsSpan(0, Encoding.UTF8.GetChars(utf8, text));

    public Mismatch? CheckCount(JsonElement value, int count, (int Min, int Max) range, string unit) =>
        count >= range.Min && count <= range.Max ? null
        : IsTrying ? Undescribed
        : new($"{Describe(TypeOf(value))} with {count} {unit}", count < range.Min ? $"at least {range.Min}" : $"at most {range.Max}");
}
