namespace Quoll.Server.Files;

/// <summary>The files of a server were deleted while it ran.</summary>
internal sealed class FilesDeletedException() : IOException("the server's data files were deleted while it ran");
