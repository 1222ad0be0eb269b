using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Columnar;

/// <summary>Converts one scalar column between slots, which are indexes into a <c>ColumnVector</c>, and Parquet's definition and repetition
/// levels.</summary>
/// <remarks>Each field on the column's path adds one definition level, and a non-empty list adds a second level.</remarks>
internal sealed class LeafLevels
{
    private int[] _definitions = [], _repetitions = [], _slots = [];
    private int _count, _slotCount;

    public Memory<int> Definitions => _definitions.AsMemory(0, _count);

    public Memory<int> Repetitions => _repetitions.AsMemory(0, _count);

    /// <summary>Where the column's values are, without the nulls.</summary>
    public ReadOnlySpan<int> Slots => _slots.AsSpan(0, _slotCount);

    public void FromRows(ColumnVector[] path, ReadOnlySpan<int> rows)
    {
        (_count, _slotCount) = (0, 0);
        Reserve(rows.Length);
        if (path is not [var flat])
        {
            foreach (var row in rows) Descend(path, row, 0, 0, 0);
            return;
        }

        // A top-level column has no repetition levels.
        foreach (var row in rows)
        {
            var isPresent = flat.Has(row);
            _definitions[_count++] = isPresent ? 1 : 0;
            if (isPresent) _slots[_slotCount++] = row;
        }
    }

    /// <summary>Makes room for levels that are read from a file.</summary>
    public void Reset(int count)
    {
        Reserve(count);
        (_count, _slotCount) = (count, 0);
        Repetitions.Span.Clear();
    }

    /// <summary>Sets the structs and lists on the path, and finds <see cref="Slots"/>.</summary>
    /// <param name="next">For each list on the path, its element count before this row group.</param>
    public void ToRows(ColumnVector[] path, int firstRow, int[] next)
    {
        var (row, starts) = (firstRow - 1, new int[path.Length]);
        for (var i = 0; i < _count; i++)
        {
            var (left, repetition, lists) = (_definitions[i], _repetitions[i], 0);
            var slot = repetition == 0 ? ++row : row;
            for (var depth = 0; left-- > 0; depth++)
            {
                var column = path[depth];
                if (depth == path.Length - 1)
                {
                    _slots[_slotCount++] = slot;
                }
                else if (column.Kind == DataKind.Row || left-- == 0)
                {
                    column.Set(slot, 0);
                }
                else
                {
                    if (repetition < ++lists) starts[depth] = next[depth];
                    if (repetition <= lists) column.ElementCount = ++next[depth];
                    column.SetRange(slot, starts[depth], next[depth] - starts[depth]);
                    slot = next[depth] - 1;
                }
            }
        }
    }

    private void Descend(ReadOnlySpan<ColumnVector> path, int slot, int definition, int repetition, int lists)
    {
        var column = path[0];
        if (!column.Has(slot))
        {
            Add(definition, repetition);
        }
        else if (path.Length == 1)
        {
            Add(definition + 1, repetition);
            _slots[_slotCount++] = slot;
        }
        else if (column.Kind == DataKind.Row)
        {
            Descend(path[1..], slot, definition + 1, repetition, lists);
        }
        else
        {
            var (start, count) = column.RangeAt(slot);
            if (count == 0) Add(definition + 1, repetition);
            for (var i = 0; i < count; i++) Descend(path[1..], start + i, definition + 2, i == 0 ? repetition : lists + 1, lists + 1);
        }
    }

    private void Add(int definition, int repetition)
    {
        if (_count == _slots.Length) Reserve(2 * _count);
        _definitions[_count] = definition;
        _repetitions[_count++] = repetition;
    }

    private void Reserve(int count)
    {
        if (count <= _slots.Length) return;
        Array.Resize(ref _definitions, count);
        Array.Resize(ref _repetitions, count);
        Array.Resize(ref _slots, count);
    }
}
