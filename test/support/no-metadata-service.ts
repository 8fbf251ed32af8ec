/** Without these variables, the login library of each cloud asks that cloud's metadata address. */
export const NO_METADATA_SERVICE = {
  AWS_EC2_METADATA_DISABLED: 'true',
  METADATA_SERVER_DETECTION: 'none',
  // Google's library ignores the line above on one of Google's machines. Nothing can listen on port 0.
  GCE_METADATA_HOST: '127.0.0.1:0',
  AZURE_TOKEN_CREDENTIALS: 'EnvironmentCredential',
};
