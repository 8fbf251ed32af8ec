/** Without these variables, the login library of each cloud asks that cloud's metadata address. */
export const NO_METADATA_SERVICE = {
  AWS_EC2_METADATA_DISABLED: 'true',
  METADATA_SERVER_DETECTION: 'none',
  AZURE_TOKEN_CREDENTIALS: 'EnvironmentCredential',
};
