namespace Skep.Client;

/// <summary>Docker's credential helper is missing or has failed, so it is unknown whether there are credentials.</summary>
public sealed class CredentialHelperException(string message) : CommandException(message);
