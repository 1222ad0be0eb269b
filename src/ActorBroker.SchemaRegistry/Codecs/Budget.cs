using ActorBroker.Registry.Rows;

namespace ActorBroker.Registry.Codecs;

/// <summary>Bounds the work for one record or schema: a few bytes can declare unlimited empty items or unlimited nesting.</summary>
internal sealed class Budget(long valuesMax)
{
    private const int DepthMax = 100;
    private const int CharactersPerValue = 16;
    private long _values;
    private int _depth;

    public static Budget ForSchema() => new(100_000);

    public static Budget ForRecord(int bytes) => new(100_000 + (16L * bytes));

    public void Count(int values)
    {
        if ((_values += values) > valuesMax) throw new FormatException($"it expands to more than {valuesMax} values");
    }

    /// <summary>Counts a value that was converted to text, which may be much longer than its bytes.</summary>
    public object CountText(object value)
    {
        if (value is string text) Count(text.Length / CharactersPerValue);
        return value;
    }

    /// <summary>Counts the type and all types nested in it. A named type that is used several times counts each time, because every
    /// traversal visits it once per use.</summary>
    public void Count(DataType type)
    {
        Enter();
        if (type.Item is { } item) Count(item);
        foreach (var field in type.Fields) Count(field.Type);
        Leave(type);
    }

    public void Enter(int values = 1)
    {
        Count(values);
        if (++_depth > DepthMax) throw new FormatException($"it is nested more than {DepthMax} levels deep");
    }

    public T Leave<T>(T result)
    {
        _depth--;
        return result;
    }
}
