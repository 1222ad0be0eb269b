using ActorBroker.Log;
using ActorBroker.Registry.Validation;

namespace ActorBroker.Validation;

/// <summary>The validation of one batch against one state of the registry. It runs in short slices, so that producers take turns on the
/// validation threads.</summary>
/// <remarks>One actor at a time.</remarks>
/// <param name="view">Has a catalog.</param>
internal sealed class BatchValidation(ValidateBatch command, RegistryView view, TimeProvider clock)
{
    /// <summary>These bound the response: a small compressed batch can hold millions of invalid records.</summary>
    private const int ListedMax = 10_000, ReasonsMax = 100;

    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(5);

    /// <summary>A key or value that takes longer makes its batch <see cref="IsCostly"/>.</summary>
    private static readonly TimeSpan CheapTimeMax = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan BatchTimeMax = TimeSpan.FromSeconds(10);

    private readonly List<InvalidRecord> _invalid = [];
    private TimeSpan _spent;

    public RegistryView View => view;

    public FieldValidator[] Fields { get; } =
    [
        .. new[] { (IsKey: true, Of: command.Settings.Key), (IsKey: false, Of: command.Settings.Value) }
            .Select(each => FieldRule.Of(command.Producer.Topic, each.IsKey, each.Of.Mode, each.Of.Strategy))
            .OfType<FieldRule>().Select(rule => new FieldValidator(view.Catalog!, rule)),
    ];

    /// <summary>The number of records that are done.</summary>
    public int Validated { get; private set; }

    public bool IsDone { get; private set; }

    /// <summary>The rest must run in <see cref="CostlyValidatorActor"/>.</summary>
    public bool IsCostly { get; private set; }

    public int InvalidCount { get; private set; }

    public IReadOnlyList<InvalidRecord> Invalid => _invalid;

    /// <summary>A later state of the registry may make an invalid record valid.</summary>
    public bool DependsOnRegistry { get; private set; }

    /// <summary>An exception that no validator should throw. Its record counts as invalid.</summary>
    public Exception? Defect { get; private set; }

    public void RunSlice()
    {
        var startedAt = clock.GetTimestamp();

        // A batch is decompressed again for each slice, so that only running validators hold that memory. A longer slice pays for it.
        using var records = new RecordReader(BatchView.Of(command.Batch));
        for (var i = 0; i < Validated; i++) records.MoveNext();
        var length = Slice + (4 * clock.GetElapsedTime(startedAt));
        var budget = new ValidationBudget(clock, IsCostly ? ValidationBudget.TimeMax : CheapTimeMax, isFirstAttempt: !IsCostly);
        while (!IsDone && records.MoveNext())
        {
            if (!TryCheck(records.Current, budget) || (clock.GetElapsedTime(startedAt) > length && !IsDone))
            {
                _spent += clock.GetElapsedTime(startedAt);
                return;
            }
        }

        Check.That(records.Error == BatchError.None);
        IsDone = true;
    }

    /// <returns>False if the record must be tried again with more time.</returns>
    private bool TryCheck(in Record record, ValidationBudget budget)
    {
        Violation? violation = null;
        if (_spent > BatchTimeMax)
        {
            (violation, IsDone) = (new($"the batch takes more than {BatchTimeMax.TotalSeconds} s to validate; send smaller ones"), true);
        }

        for (var i = 0; i < Fields.Length && violation is null; i++)
        {
            try
            {
                violation = Fields[i].Check(record, budget);
            }
            catch (ValidationLimitException cause) when (cause.IsTime && !IsCostly)
            {
                IsCostly = true;
                return false;
            }
            catch (ValidationLimitException cause)
            {
                (violation, IsDone) = (Fields[i].TooCostly(cause), cause.IsTime);
            }
            catch (Exception cause) when (cause is not OutOfMemoryException)
            {
                // A client's schema or record must not stop the node.
                (violation, Defect) = (new($"the {Fields[i].Rule.Name} cannot be validated: see the node's log"), cause);
                IsDone = true;
            }
        }

        if (violation is not null) Add(violation);
        Validated++;
        return true;
    }

    private void Add(Violation violation)
    {
        DependsOnRegistry |= violation.DependsOnRegistry;
        if (InvalidCount++ < ListedMax) _invalid.Add(new(Validated, InvalidCount <= ReasonsMax ? violation.Message : null));
        IsDone |= InvalidCount == ListedMax && !command.Settings.OnlyWarns;
    }
}
