namespace ActorBroker.Registry.Validation;

/// <summary>Checks data against one schema without building its values. Thread-safe.</summary>
/// <remarks>The formats' libraries are not used for this, because they trust declared lengths and cannot be interrupted. The tests compare
/// the results with theirs.</remarks>
internal interface IDataValidator
{
    /// <summary>The name that the subject name strategies use; null if there is none.</summary>
    /// <exception cref="FormatException">The tag selects no Protobuf message.</exception>
    string? RecordNameOf(in SchemaTag tag);

    /// <returns>Null if the data is valid to its last byte.</returns>
    /// <exception cref="FormatException">The tag selects no Protobuf message, or the schema cannot be used for this data.</exception>
    /// <exception cref="ValidationLimitException">The budget is used up.</exception>
    Mismatch? Validate(in SchemaTag tag, ValidationBudget budget);
}
