namespace Skep.Log;

/// <summary>The file is intact, but this program does not have its format or its key.</summary>
public sealed class LogVersionException(string message) : IOException(message);
