using System.Collections;
using System.Data.Common;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>Stands for a driver's reader at a row with one value, where there is no server to get a real one from.</summary>
/// <param name="fieldType">The .NET type that the driver's documentation gives for the column.</param>
/// <param name="own">A real value of the driver's own type.</param>
/// <param name="convert">What the driver does for <see cref="GetValue"/>.</param>
internal sealed class OneValueReader(string typeName, Type fieldType, object own, Func<object> convert) : DbDataReader
{
    /// <summary>Replaces the value of the driver's own type with one that is created as it is read, which can fail.</summary>
    public Func<object>? Create { get; init; }

    public override int FieldCount => 1;

    public override int Depth => 0;

    public override bool HasRows => true;

    public override bool IsClosed => false;

    public override int RecordsAffected => 0;

    public override object this[int ordinal] => GetValue(ordinal);

    public override object this[string name] => GetValue(0);

    public override string GetName(int ordinal) => "value";

    public override int GetOrdinal(string name) => 0;

    public override string GetDataTypeName(int ordinal) => typeName;

    public override Type GetFieldType(int ordinal) => fieldType;

    public override Type GetProviderSpecificFieldType(int ordinal) => own.GetType();

    public override object GetProviderSpecificValue(int ordinal) => Create?.Invoke() ?? own;

    public override object GetValue(int ordinal) => convert();

    public override bool IsDBNull(int ordinal) => false;

    public override System.Data.DataTable? GetSchemaTable() => null;

    public override bool GetBoolean(int ordinal) => (bool)convert();

    public override byte GetByte(int ordinal) => (byte)convert();

    public override char GetChar(int ordinal) => (char)convert();

    public override DateTime GetDateTime(int ordinal) => (DateTime)convert();

    public override decimal GetDecimal(int ordinal) => (decimal)convert();

    public override double GetDouble(int ordinal) => (double)convert();

    public override float GetFloat(int ordinal) => (float)convert();

    public override Guid GetGuid(int ordinal) => (Guid)convert();

    public override short GetInt16(int ordinal) => (short)convert();

    public override int GetInt32(int ordinal) => (int)convert();

    public override long GetInt64(int ordinal) => (long)convert();

    public override string GetString(int ordinal) => (string)convert();

    public override long GetBytes(int ordinal, long dataOffset, byte[]? buffer, int bufferOffset, int length) =>
        throw new NotSupportedException();

    public override long GetChars(int ordinal, long dataOffset, char[]? buffer, int bufferOffset, int length) =>
        throw new NotSupportedException();

    public override int GetValues(object[] values) => throw new NotSupportedException();

    public override IEnumerator GetEnumerator() => throw new NotSupportedException();

    public override bool NextResult() => false;

    public override bool Read() => false;
}
